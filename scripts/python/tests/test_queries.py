"""Queries, errors and the ways to connect."""

import pickle
import subprocess
from datetime import timedelta
from pathlib import Path

import pytest

from conftest import BASELINE, BINARY, LABELS, Daemon, broken_server, running_daemon
from karasu import Client, Configuration, KarasuError, Prediction, Recommendation

STATUS = "KarasuService/Status"


@pytest.mark.parametrize(("minutes", "nodes"), [(25, 8), (40, 4)])
def test_recommends_the_cheapest_size_in_time(client: Client, minutes: int, nodes: int) -> None:
    answer = client.recommend(
        "orders",
        target=timedelta(minutes=minutes),
        machine_types=["m5.xlarge"],
        nodes=[2, 4, 8, 16],
    )
    assert answer.best.configuration == Configuration("m5.xlarge", nodes)
    assert answer.best.probability_of_meeting_target == pytest.approx(1, abs=0.1)
    assert answer.runtime_known


def test_recommends_the_largest_efficient_size(client: Client) -> None:
    answer = client.recommend("orders", efficiency=0.7, nodes=[2, 4, 8, 16, 256])
    points = answer.raw["scaling"]["points"]
    efficient = [p["nodes"] for p in points if p["efficiency"] >= 0.7]
    assert answer.best.configuration == Configuration("m5.xlarge", max(efficient))
    assert max(efficient) < 256


def test_predict(client: Client) -> None:
    forecast = client.predict("orders", BASELINE)
    assert forecast.configuration == BASELINE
    assert forecast.runtime_seconds == pytest.approx(1200, rel=0.03)
    assert forecast.runtime_seconds is not None
    assert forecast.runtime_low_seconds is not None
    assert forecast.runtime_high_seconds is not None
    assert forecast.runtime_low_seconds < forecast.runtime_seconds < forecast.runtime_high_seconds
    assert forecast.cost_usd
    assert forecast.basis
    assert (client.predict("orders", BASELINE, input_bytes=4e11).runtime_seconds or 0) > 1500


def test_an_unknown_runtime_is_none(client: Client) -> None:
    labels = {**LABELS, "framework": "flink", "algorithm": "grep"}
    assert Prediction.from_json({"configuration": BASELINE.to_json()}).runtime_seconds is None
    answer = client.recommend("new", **labels)
    assert not answer.runtime_known
    assert answer.best.runtime_seconds is None
    assert answer.best.runtime_low_seconds is None
    assert answer.best.runtime_high_seconds is None


def test_predict_a_new_job(client: Client) -> None:
    forecast = client.predict(
        "", BASELINE, input_bytes=1e11, arguments={"k": 3, "a": "x"}, **LABELS
    )
    expected = [{"name": "a", "text": "x"}, {"name": "k", "number": 3}]
    assert forecast.raw["target"]["arguments"] == expected


def test_errors_have_a_reason_and_survive_pickling(client: Client) -> None:
    with pytest.raises(KarasuError, match="huge") as caught:
        client.predict("orders", Configuration("m5.huge", 2))
    error = pickle.loads(pickle.dumps(caught.value))
    assert (error.code, error.reason) == ("invalid_argument", "unknown_machine_type")
    with pytest.raises(KarasuError, match="unimplemented"):
        client.call("KarasuService/Missing")
    with pytest.raises(KarasuError, match="invalid_argument"):
        client.recommend("orders", target=float("nan"))


def test_environment(daemon: Daemon, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("KARASU_HOME", str(daemon.home))
    assert Client().call(STATUS)["organisation"] == "acme"
    monkeypatch.setenv("KARASU_API", f"http://{daemon.address}/")
    assert Client().call(STATUS)["organisation"] == "acme"
    monkeypatch.setenv("KARASU_TOKEN", "wrong")
    with pytest.raises(KarasuError, match="unauthenticated"):
        Client().call(STATUS)
    monkeypatch.setenv("KARASU_TOKEN_FILE", str(daemon.home / "api.token"))
    assert Client().call(STATUS)["organisation"] == "acme"


@pytest.mark.parametrize("variable", ["XDG_RUNTIME_DIR", "XDG_DATA_HOME"])
def test_xdg_socket(daemon: Daemon, monkeypatch: pytest.MonkeyPatch, variable: str) -> None:
    base = daemon.home / variable
    base.mkdir()
    (base / "karasu").symlink_to(daemon.home)
    monkeypatch.setenv(variable, str(base))
    assert Client().call(STATUS)["organisation"] == "acme"


def test_a_malformed_token_is_not_quoted(daemon: Daemon) -> None:
    with pytest.raises(KarasuError, match="one line") as caught:
        Client(f"http://{daemon.address}", token="secret\nsecret").call(STATUS)
    assert "secret" not in str(caught.value)


def test_tls(tmp_path: Path) -> None:
    cert, key = tmp_path / "cert.pem", tmp_path / "key.pem"
    request = "openssl req -x509 -nodes -newkey ed25519 -subj /CN=test -addext"
    options = ["subjectAltName=IP:127.0.0.1", "-out", str(cert), "-keyout", str(key)]
    subprocess.run([*request.split(), *options], check=True)
    with running_daemon(f'tls_cert = "{cert}"\ntls_key = "{key}"') as daemon:
        url = f"https://{daemon.address}"
        assert daemon.client(url=url, ca_file=cert).call(STATUS)["organisation"] == "acme"
        wrong_name = daemon.client(url=url.replace("127.0.0.1", "localhost"), ca_file=cert)
        for client in (daemon.client(url=url), wrong_name):
            with pytest.raises(KarasuError) as caught:
                client.call(STATUS)
            assert caught.value.reason == "untrusted_certificate"


def test_login_with_the_daemons_own_certificate(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    with running_daemon("plain_http = false") as daemon:
        create = [BINARY, "token", "create", "ada", "--scope=user", "--home", str(daemon.home)]
        issued = subprocess.run(create, check=True, capture_output=True, text=True)
        login = issued.stderr.splitlines()[-1].split()[1:]
        monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path))
        monkeypatch.setenv("XDG_DATA_HOME", str(tmp_path))
        subprocess.run([BINARY, *login], input=issued.stdout, text=True, check=True)
        assert Client().call(STATUS)["token"] == "ada"

        alias = f"https://{daemon.address}".replace("127.0.0.1", "localhost")
        ca_file = tmp_path / "karasu/login/ca.pem"
        assert Client(alias, token=issued.stdout, ca_file=ca_file).call(STATUS)["token"] == "ada"
        with pytest.raises(KarasuError, match="cannot read the token"):
            Client(alias, ca_file=ca_file).call(STATUS)

        monkeypatch.setattr("karasu._transport._is_loopback", lambda _: False)
        with pytest.raises(KarasuError, match="no token was sent"):
            Client(f"http://{daemon.address}", token=issued.stdout).call(STATUS)


def test_plain_http_beyond_loopback(daemon: Daemon, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("karasu._transport._is_loopback", lambda _: False)
    assert daemon.client(url=f"http://{daemon.address}").call(STATUS)["organisation"] == "acme"


def test_the_timeout_covers_a_trickling_response() -> None:
    with broken_server(None) as url, pytest.raises(KarasuError, match="deadline_exceeded"):
        Client(url, token="t", timeout=0.1).call(STATUS)


def test_best_of_a_slurm_job_without_a_search_is_its_latest_run() -> None:
    latest = {"configuration": {"machineType": "batch-1cpu", "scaleOut": 4}, "runtimeSeconds": 900}
    answer = Recommendation.from_json({"latest": latest, "levelKnown": True})
    assert answer.predictions == ()
    assert answer.best.configuration == Configuration("batch-1cpu", 4)
    assert answer.best.runtime_seconds == 900
