# Sets root and venv, and makes that virtual environment with requirements.txt unless it is there. The scripts of this folder source it.
# It ends the script with a reason, and without an error, if the machine cannot have the environment.
root=$(cd ../../../.. && pwd)
venv=$root/target/python-tools

if ! python3 -c 'import ensurepip, sys; sys.exit(sys.version_info < (3, 11))' 2>/dev/null; then
  echo "Skipped: this needs Python 3.11 or later with the module venv (Debian: python3-venv)."
  exit 0
fi
if ! cmp -s requirements.txt "$venv/requirements.txt"; then
  python3 -m venv --clear "$venv"
  "$venv/bin/pip" install -q -r requirements.txt
  cp requirements.txt "$venv"
fi
