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
INSERT INTO "varve_log_checkpoint" VALUES('lines','shop-a','e6e74df9-e995-4076-01b1-72005151c792',2);
INSERT INTO "varve_log_checkpoint" VALUES('lines','shop-b','d02f0d6a-b2c7-c847-576b-8815592dbf16',2);
COMMIT;
