#!/bin/sh
# The command of Grapevine. `java -jar grapevine.jar install` writes this file.
java=@JAVA@
jar=@JAR@
cache=@CACHE@
[ -x "$java" ] || java=java
[ $# -gt 0 ] || set -- help

# Without a locale, as under cron, or with one that is not installed, Java loses each letter that is
# not ASCII. The user's own setting is passed along, since a run gets that one.
locale=${LC_ALL-}
export LC_ALL=C.UTF-8

# Java would give a closed descriptor to one of its own files, and a run would read that.
{ true 3<&0; } 2>/dev/null || exec </dev/null

case $1 in start | join)
  folder=$("$0" folder) && mkdir -p "$folder" && cd "$folder" || exit 1
  exec "$java" -jar "$jar" "$@"
esac

# Java reads classes as it needs them, and crashes if the jar is overwritten meanwhile. So commands
# run from a copy for each version. One that runs keeps its copy open when that is deleted.
version() { stat -Lc %i-%s-%Y-%Z "$jar" 2>/dev/null || stat -Lf %i-%z-%m-%c "$jar" 2>/dev/null; }
if version=$(version); then
  copy=$cache/command-$version.jar
  [ -f "$copy" ] || (
    umask 077 && mkdir -p "$cache" && cp "$jar" "$copy.$$" && [ "$(version)" = "$version" ] &&
      { sync "$copy.$$" || :; } && mv -f "$copy.$$" "$copy" &&
      for old in "$cache"/command-* "$cache"/*.jsa*; do [ "$old" = "$copy" ] || rm -f "$old"; done
    rm -f "$copy.$$"
  ) 2>/dev/null
  [ -f "$copy" ] && jar=$copy
fi

# A run ends before C2 has paid for itself, which doubles the processor time for 20 000 files. But
# only C2 has a fast SHA-256, so it stays where the command cannot use that of OpenSSL.
compiler=
for library in /usr/lib/*-linux-gnu/libcrypto.so.3 /usr/lib64/libcrypto.so.3; do
  if [ "$1" = run ] && [ -f "$library" ]; then compiler=-XX:TieredStopAtLevel=1; fi
done

# The classes of a run serve all commands. Before the first run, those of another command do.
archive=$cache/run.jsa
[ "$1" = run ] || [ -f "$archive" ] || archive=$cache/other.jsa
lists=true
if [ -f "$archive" ] && { [ "$1" != run ] || [ -f "$archive.final" ]; }; then lists=false; fi
set -- -jar "$jar" "$@"
[ -f "$archive" ] && set -- -XX:SharedArchiveFile="$archive" "$@"
if $lists && { [ -d "$cache" ] || (umask 077 && mkdir -p "$cache") 2>/dev/null; } && [ -w "$cache" ]; then
  set -- -XX:DumpLoadedClassList="$cache/$$.list" -Dgrapevine.classes="$cache/$$.list" "$@"
fi
# Internal commands can stay in the background for long, and need little memory.
case " $* " in *" --collect "*) set -- -Xms8m "$@" ;; esac
terminal=false
[ -t 2 ] && [ "${TERM:-dumb}" != dumb ] && terminal=true
exec "$java" $compiler -XX:+UseSerialGC -XX:-UsePerfData -Xlog:disable -Dgrapevine.archive="$archive" \
  -XX:+DisplayVMOutputToStderr -Dgrapevine.locale="$locale" \
  -Dgrapevine.terminal=$terminal -Dgrapevine.script="$0" "$@"
