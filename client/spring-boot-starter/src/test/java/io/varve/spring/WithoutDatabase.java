package io.varve.spring;

import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;

/** An application that needs no database, and so starts quickly. */
@EnableAutoConfiguration(exclude = DataSourceAutoConfiguration.class)
class WithoutDatabase {}
