BEGIN TRANSACTION;
CREATE TABLE line (log text, version bigint);
INSERT INTO "line" VALUES('carts',1);
INSERT INTO "line" VALUES('carts',3);
CREATE TABLE varve_log_checkpoint (
  projection   VARCHAR(100) NOT NULL,
  log          VARCHAR(128) NOT NULL,
  log_identity VARCHAR(36)  NOT NULL,
  log_position BIGINT       NOT NULL,
  PRIMARY KEY (projection, log)
);
INSERT INTO "varve_log_checkpoint" VALUES('$filter','lines','9bfa98efbc5ed8943caddc362b0cc100',0);
INSERT INTO "varve_log_checkpoint" VALUES('lines','carts','b888c823-23b8-f475-ff5f-eb115eefd1d1',6);
COMMIT;
