"""pytest loads these fixtures when the package is installed."""

from collections.abc import Iterator

import pytest

from ._lab import Lab, LabProcess


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addini("lenj_flags", "flags of `lenj up` for the lab fixture", type="args")


@pytest.fixture(scope="session")
def lab_process(pytestconfig: pytest.Config) -> Iterator[LabProcess]:
    """The Lenj lab that all tests share. The pytest option `lenj_flags` holds its flags for `lenj up`."""
    with LabProcess(*pytestconfig.getini("lenj_flags")) as process:
        yield process


@pytest.fixture
def lab(lab_process: LabProcess) -> Iterator[Lab]:
    """A new namespace in a Lenj lab, with a client and fault injection."""
    with Lab(lab_process) as opened:
        yield opened
