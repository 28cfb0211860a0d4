# shellcheck shell=bash
# Builds a source tree on first use, and again when its sources are newer than the build. The launcher sources this
# file with its own arguments, and provides $home, $lib, say, die, find_java and prepare.

stamp=$home/deploy/target/varve/.built

# Whether the source tree has something newer than the last build.
stale() {
  [ -f "$stamp" ] || return 0
  local sources=("$home/pom.xml" "$home/varve" "${BASH_SOURCE[0]}" "$home/client/local/src") module
  for module in "$home"/*/pom.xml "$home"/{cli/{backup,demo},client/java{,/mvstore,/transport},deploy/{netty,distribution}}/pom.xml; do
    [ -f "$module" ] || continue
    sources+=("$module")
    module=$(dirname "$module")
    [ ! -d "$module/src/main" ] || sources+=("$module/src/main")
    [ ! -d "$module/src/assembly" ] || sources+=("$module/src/assembly")
  done
  [ -n "$(find "${sources[@]}" -newer "$stamp" -print 2>/dev/null | head -n 1)" ]
}

build() {
  local maven begin
  find_java javac || die "building needs a JDK, $MIN_JAVA or newer (set JAVA_HOME), and found none"
  if [ -n "${MAVEN_HOME:-}" ] && [ -x "$MAVEN_HOME/bin/mvn" ]; then
    maven=$MAVEN_HOME/bin/mvn
  else
    maven=$(command -v mvn) || die "building needs Maven 3.10 or newer (mvn) in the PATH, and found none"
  fi
  begin=$home/.varve/build.begin
  if [ -f "$stamp" ]; then
    say "sources changed, building … (log: $log)"
  else
    say "first use, building … a few minutes when Maven has to download everything (log: $log)"
  fi
  # What changes while the build runs must count as newer than it.
  : >"$begin"
  if ! (cd "$home" && JAVA_HOME=$java_home "$maven" -q -B -Dstyle.color=never \
    -Dmaven.test.skip=true -Dvarve.packages.skip=true -pl deploy -am package) \
    >"$log" 2>&1 </dev/null; then
    tail -n 40 "$log" >&2
    die "the build failed; the whole log is $log"
  fi
  mv "$begin" "$stamp"
}

# Whether the caches were neither made nor tried since Maven last built $lib, which deletes them.
unprepared() {
  local sums=("$lib"/cache/*/jars)
  [ -w "$lib" ] && [ ! -f "${sums[0]}" ] && [ ! -f "$lib/cache/failed" ]
}

# Builds what is stale and prepares what is missing.
update() {
  local log=$home/.varve/build.log
  mkdir -p "$home/.varve"
  # Two launchers at once build once: the second waits here and then finds nothing to do.
  exec 9>"$home/.varve/build.lock"
  if command -v flock >/dev/null; then flock 9; fi
  if stale; then
    build
  elif unprepared; then
    say "preparing the class caches that Maven has deleted … (log: $log)"
  fi
  if unprepared && find_java java; then
    # Without the caches it only starts more slowly.
    prepare >>"$log" 2>&1 </dev/null || { mkdir -p "$lib/cache" && : >"$lib/cache/failed"; } || true
  fi
  exec 9>&-
}

if stale || { [ "${1:-}" != prepare ] && unprepared; }; then update; fi
