# Sets root and venv, and makes that virtual environment with requirements.txt unless it is there. The scripts of this folder source it.
# It ends the script with a reason, and without an error, if the machine cannot have the environment.
root=$(cd ../../../.. && pwd)
venv=$root/target/python-tools

# Debian's Python 3.11 comes first, since libpython3.11-testsuite adds CPython's tests to that one only.
python=
for candidate in /usr/bin/python3.11 python3; do
  if [ -z "$python" ] && "$candidate" -c 'import ensurepip, sys; sys.exit(sys.version_info < (3, 11))' 2>/dev/null; then python=$candidate; fi
done
if [ -z "$python" ]; then
  echo "Skipped: this needs Python 3.11 or later with the module venv (Debian: python3-venv)."
  exit 0
fi
wanted=$(echo "$python" && cat requirements.txt)
if [ "$(cat "$venv/installed" 2>/dev/null)" != "$wanted" ]; then
  "$python" -m venv --clear "$venv"
  if ! "$venv/bin/pip" install -q --no-compile -r requirements.txt; then
    # As in .ci/nightly, root and GitHub must have all that the tests need.
    if [ "$(id -u)" = 0 ] || [ -n "${GITHUB_ACTIONS:-}" ]; then exit 1; fi
    echo "Skipped: pip cannot install src/test/system/python/requirements.txt."
    exit 0
  fi
  echo "$wanted" >"$venv/installed"
fi
