package io.varve.spring;

import org.springframework.boot.autoconfigure.EnableAutoConfiguration;

/** An application of Spring Boot 3 or 4 that needs no database, and so starts quickly. */
@EnableAutoConfiguration(
    excludeName = {
      "org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration",
      "org.springframework.boot.autoconfigure.jdbc.DataSourceAutoConfiguration"
    })
class WithoutDatabase {}
