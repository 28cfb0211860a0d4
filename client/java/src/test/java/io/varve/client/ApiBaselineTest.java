package io.varve.client;

import io.varve.testing.api.JavaApiBaseline;

class ApiBaselineTest extends JavaApiBaseline {}
