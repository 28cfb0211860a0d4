package io.varve.pekko;

import io.varve.testing.api.JavaApiBaseline;

class ApiBaselineTest extends JavaApiBaseline {}
