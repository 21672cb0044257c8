"""Stands for the thin client in InstallerTest."""

import sys


def main_of_script() -> None:
    print("python", sys.argv[4:])
