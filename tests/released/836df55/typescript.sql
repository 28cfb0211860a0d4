CREATE TABLE public.line (
    log text,
    version bigint
);
CREATE TABLE public.varve_log_checkpoint (
    projection character varying(100) NOT NULL,
    log character varying(128) NOT NULL,
    log_identity character varying(36) NOT NULL,
    log_position bigint NOT NULL
);
INSERT INTO public.line VALUES ('shop-a', 1);
INSERT INTO public.line VALUES ('shop-a', 2);
INSERT INTO public.line VALUES ('shop-b', 1);
INSERT INTO public.line VALUES ('shop-b', 2);
INSERT INTO public.varve_log_checkpoint VALUES ('lines', 'shop-a', 'e6e74df9-e995-4076-01b1-72005151c792', 2);
INSERT INTO public.varve_log_checkpoint VALUES ('lines', 'shop-b', 'd02f0d6a-b2c7-c847-576b-8815592dbf16', 2);
ALTER TABLE ONLY public.varve_log_checkpoint
    ADD CONSTRAINT varve_log_checkpoint_pkey PRIMARY KEY (projection, log);
