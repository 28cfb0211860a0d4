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
INSERT INTO "varve_log_checkpoint" VALUES('lines','shop-a','c413eb9e-7917-49e4-6059-487ea3658dec',2);
INSERT INTO "varve_log_checkpoint" VALUES('lines','shop-b','fce67d5d-be3d-8679-4ad0-279d11b8e426',2);
COMMIT;
