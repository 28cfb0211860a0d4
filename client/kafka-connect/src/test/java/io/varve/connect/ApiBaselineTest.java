package io.varve.connect;

import io.varve.testing.api.JavaApiBaseline;

class ApiBaselineTest extends JavaApiBaseline {}
