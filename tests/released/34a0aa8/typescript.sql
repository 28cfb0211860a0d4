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
INSERT INTO public.varve_log_checkpoint VALUES ('$filter', 'lines', '6d53203fe6fa4ee077e1a3b0c8408d02', 0);
INSERT INTO public.varve_log_checkpoint VALUES ('lines', 'shop-a', '01676362-6d25-e01c-e063-36304af44d9d', 2);
INSERT INTO public.varve_log_checkpoint VALUES ('lines', 'shop-b', '27e0db10-6c4e-6cea-28e9-43ffbbd7ef4e', 2);
ALTER TABLE ONLY public.varve_log_checkpoint
    ADD CONSTRAINT varve_log_checkpoint_pkey PRIMARY KEY (projection, log);
