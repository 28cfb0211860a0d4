# Shared by store and store-single-node, which set $here and $release, and run in a temporary directory.

varve() { "$release/varve" "$@"; }

# The release has only H2's storage engine, so add the database of the same version. Up to 0.6 the engine is not shaded,
# and its jar's name has the version.
fetch_h2() {
  h2=$(basename "$release"/lib/*h2-mvstore-*.jar .jar)
  [ -f "$release/lib/$h2.jar" ] || h2=$(sed -n 's/.*H2 MVStore \([0-9.]*\);.*/\1/p' "$release/THIRD-PARTY.txt")
  mvn -B -q dependency:copy -Dartifact="com.h2database:h2:${h2##*-}" -DoutputDirectory=h2
}

fixtures=$here/../../cli/src/test/java/io/varve/cli/servers
fixture() { java -cp "$release/lib/*:h2/*" "$fixtures/$1.java" "$VARVE_TARGET" "${@:2}"; }

start() {
  "$release/varve" node --config "node-$1.yaml" >"node-$1.out" 2>"node-$1.log" &
  nodes[$1]=$!
}

# Waits until a node says that it is ready.
ready() {
  for _ in $(seq 600); do
    ! grep -q '^ready' "node-$1.out" || return 0
    kill -0 "${nodes[$1]}" || break
    sleep 0.5
  done
  tail -n 40 "node-$1.log" >&2
  return 1
}

nodes=()
stop() {
  [ ${#nodes[@]} = 0 ] || kill "${nodes[@]}" 2>/dev/null || true
  wait || true
  nodes=()
}
