import pickle

import pytest
from public_members import members, parameters

import varve_client


@pytest.mark.parametrize("name", [name for name in varve_client.__all__ if name.startswith("Async")])
def test_blocking_class_has_the_same_members_and_parameters(name):
    def api(kind, without):
        return {member: parameters(value) for member, value in members(kind).items() if member not in without}

    blocking = getattr(varve_client, name.removeprefix("Async"))

    assert api(blocking, {"submit", "close"}) == api(getattr(varve_client, name), {"to_list", "aclose", "close"})


def test_errors_keep_their_fields_between_processes(client):
    with pytest.raises(varve_client.ConflictError) as raised:
        client.append(varve_client.NewEvent("a", "T"), expected_version=3)

    copy = pickle.loads(pickle.dumps(raised.value))

    assert (str(copy), copy.failed) == ("a is at version 0, not 3", raised.value.failed)


@pytest.mark.parametrize("name", ["AppendId", "ExpectedVersion", "FailedCondition", "Scope", "SourceExists"])
def test_pickles_of_earlier_releases_find_their_classes(name):
    assert pickle.loads(f"cvarve_client._append.types\n{name}\n.".encode()) is getattr(varve_client, name)


def test_conflict_pickled_by_an_earlier_release_finds_its_class():
    assert pickle.loads(b"cvarve_client._errors\nConflictError\n.") is varve_client.ConflictError
