"""Runs the `panal` command against a test host."""

import os
import subprocess

import lab

PANAL = os.path.join(lab.BIN, "panal")


def panal(host, *words, input=None):
    """Panal's own command line, outside of the host but for its engine."""
    done = subprocess.run([PANAL, *words], env=host.environment() | host.panal_environment, input=input, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
    return lab.Result(list(words), done.returncode, done.stdout.decode(), done.stderr.decode())
