#!/bin/sh
# The command of Grapevine. `java -jar grapevine.jar install` writes this file, and so does the wheel.
# It uses POSIX alone, since it also runs with the sh and the BSD tools of macOS.
# Its variables begin with an underscore, so that they do not replace any that the user has exported.
_script=@SCRIPT@
_java=@JAVA@
_jar=@JAR@
_cache=@CACHE@
_python=@PYTHON@
_modules=@MODULES@
[ -x "$_java" ] || _java=java
[ $# -gt 0 ] || set -- help

# The peer serves the commands for runs, and a client in Python reaches it far sooner than a JVM starts.
# That client comes back here with --in-java for whatever it cannot do.
case $1 in
  --in-java) shift ;;
  @THIN@)
    [ -x "$_python" ] && exec "$_python" -I -S -c 'import sys; sys.path.append(sys.argv[1]); import _client; _client.main_of_script()' \
      "$_modules" "$_script" "$_jar" "$@" ;;
esac

# Without a locale, as under cron, or with one that is not installed, Java loses each letter that is
# not ASCII. The user's own setting is passed along, since a run gets that one.
_locale=${LC_ALL-}
export LC_ALL=@LOCALE@

# Java would give a closed descriptor to one of its own files, and a run would read or write that.
# The output is opened for reading, so that a write still fails.
true 3>&2 || exec 2>/dev/null
{ true 3>&1; } 2>/dev/null || exec 1</dev/null
{ true 3<&0; } 2>/dev/null || exec </dev/null

case $1 in start | join)
  _folder=$(/bin/sh "$_script" folder) && mkdir -p "$_folder" && cd "$_folder" || exit 1
  exec "$_java" -Dio.grapevine.launcher="$_script" -jar "$_jar" "$@"
esac

# Java reads classes as it needs them, and crashes if the jar is overwritten meanwhile. So commands
# run from a copy for each version. One that runs keeps its copy open when that is deleted.
version() { stat -Lc %i-%s-%Y-%Z "$_jar" 2>/dev/null || stat -Lf %i-%z-%m-%c "$_jar" 2>/dev/null; }
if _version=$(version); then
  _copy=$_cache/command-$_version.jar
  [ -f "$_copy" ] || (
    umask 077 && mkdir -p "$_cache" && cp "$_jar" "$_copy.$$" && [ "$(version)" = "$_version" ] &&
      { sync "$_copy.$$" || :; } && mv -f "$_copy.$$" "$_copy" &&
      for _old in "$_cache"/command-* "$_cache"/*.jsa*; do [ "$_old" = "$_copy" ] || rm -f "$_old"; done
    rm -f "$_copy.$$"
  ) 2>/dev/null
  [ -f "$_copy" ] && _jar=$_copy
fi

# The first command lists the classes that it loads, and the later ones have an archive of them.
_archive=$_cache/command.jsa
set -- -jar "$_jar" "$@"
if [ -f "$_archive" ]; then
  set -- -XX:SharedArchiveFile="$_archive" "$@"
elif { [ -d "$_cache" ] || (umask 077 && mkdir -p "$_cache") 2>/dev/null; } && [ -w "$_cache" ]; then
  set -- -XX:DumpLoadedClassList="$_cache/$$.list" -Dio.grapevine.classes="$_cache/$$.list" "$@"
fi

_terminal=false
[ -t 2 ] && [ "${TERM:-dumb}" != dumb ] && _terminal=true
exec "$_java" -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData -Xlog:disable -Dio.grapevine.archive="$_archive" \
  -XX:+DisplayVMOutputToStderr -Dgrapevine.locale="$_locale" \
  -Dgrapevine.terminal=$_terminal -Dio.grapevine.launcher="$_script" "$@"
