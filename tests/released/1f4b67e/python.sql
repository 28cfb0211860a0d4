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
INSERT INTO "varve_log_checkpoint" VALUES('lines','shop-a','daa5f0b8-ccc4-55dc-53fd-3bee63622357',2);
INSERT INTO "varve_log_checkpoint" VALUES('lines','shop-b','a1873341-2aa3-e16c-69ea-faeed3553ebc',2);
COMMIT;
