BEGIN TRANSACTION;
CREATE TABLE line (log text, version bigint);
INSERT INTO "line" VALUES('shop-a',1);
INSERT INTO "line" VALUES('shop-a',2);
INSERT INTO "line" VALUES('shop-b',1);
INSERT INTO "line" VALUES('shop-b',2);
CREATE TABLE varve_log_checkpoint (
  projection   VARCHAR(100) NOT NULL,
  log          VARCHAR(128) NOT NULL,
  log_identity VARCHAR(36)  NOT NULL,
  log_position BIGINT       NOT NULL,
  PRIMARY KEY (projection, log)
);
INSERT INTO "varve_log_checkpoint" VALUES('$filter','lines','6d53203fe6fa4ee077e1a3b0c8408d02',0);
INSERT INTO "varve_log_checkpoint" VALUES('lines','shop-a','01676362-6d25-e01c-e063-36304af44d9d',2);
INSERT INTO "varve_log_checkpoint" VALUES('lines','shop-b','27e0db10-6c4e-6cea-28e9-43ffbbd7ef4e',2);
COMMIT;
