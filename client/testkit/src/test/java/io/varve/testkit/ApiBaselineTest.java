package io.varve.testkit;

import io.varve.testing.api.JavaApiBaseline;

class ApiBaselineTest extends JavaApiBaseline {}
