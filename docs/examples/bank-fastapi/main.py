import logging
import os
import signal
import threading
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from fastapi import FastAPI, Request, Response
from fastapi.responses import JSONResponse
from varve_client import Appended, Client, Consumer, ReadModel, Rejection

from account import BALANCE, Deposit, Transfer, Withdraw
from bookings import define_bookings, totals
from vouchers import Redeem
from welcome import define_welcome

log = os.environ.get("VARVE_LOG", f"bank-{time.time_ns()}")
varve = Client(os.environ.get("VARVE_TARGET", "127.0.0.1:4700"), log=log)
bookings = define_bookings(varve)


def run_or_stop_server(worker: Consumer | ReadModel) -> None:
    try:
        worker.run()
    except Exception:
        os.kill(os.getpid(), signal.SIGTERM)


@asynccontextmanager
async def lifespan(app: FastAPI) -> AsyncIterator[None]:
    with varve:
        varve.logs.create(log)
        for worker in (bookings, define_welcome(varve)):
            threading.Thread(target=run_or_stop_server, args=[worker]).start()
        yield


app = FastAPI(lifespan=lifespan)


@app.exception_handler(Rejection)
def explain(request: Request, rejection: Rejection) -> JSONResponse:
    return JSONResponse({"rejected": str(rejection)}, status_code=409)


def answer(result: Appended | None) -> Response:
    try:
        bookings.wait_for(result)
    except Exception:
        # The command has committed, so the caller must not repeat it.
        logging.exception("the bookings are behind")
        return Response(status_code=202)
    return Response(status_code=204)


@app.post("/deposits", status_code=204)
def deposit(command: Deposit) -> Response:
    return answer(varve.decide(command.decide))


@app.post("/withdrawals", status_code=204)
def withdraw(command: Withdraw) -> Response:
    return answer(varve.decide(command.decide))


@app.post("/transfers", status_code=204)
def transfer(command: Transfer) -> Response:
    return answer(varve.decide(command.decide))


@app.post("/vouchers", status_code=204)
def redeem(command: Redeem) -> Response:
    return answer(varve.decide(command.decide))


@app.get("/accounts/{name}")
def account(name: str) -> dict[str, int]:
    return {"balance": varve.load(BALANCE, f"account/{name}")}


app.get("/totals")(totals)
