package io.varve.spring;

import io.varve.testing.api.JavaApiBaseline;

class ApiBaselineTest extends JavaApiBaseline {}
