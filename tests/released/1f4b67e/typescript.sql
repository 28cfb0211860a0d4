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
INSERT INTO public.varve_log_checkpoint VALUES ('lines', 'shop-a', 'daa5f0b8-ccc4-55dc-53fd-3bee63622357', 2);
INSERT INTO public.varve_log_checkpoint VALUES ('lines', 'shop-b', 'a1873341-2aa3-e16c-69ea-faeed3553ebc', 2);
ALTER TABLE ONLY public.varve_log_checkpoint
    ADD CONSTRAINT varve_log_checkpoint_pkey PRIMARY KEY (projection, log);
