# Shared by the store scripts, which set $here, $release and $base, and run in the temporary directory $work.
# They need a release from 0.9 on. The scripts that wrote an older sample are in the commit that added it.

varve() { "$release/varve" "$@"; }

# The release has only H2's storage engine, so add the database of the same version.
fetch_h2() {
  h2=$(sed -n 's/.*H2 MVStore \([0-9.]*\);.*/\1/p' "$release/THIRD-PARTY.txt")
  mvn -B -q dependency:copy -Dartifact="com.h2database:h2:$h2" -DoutputDirectory=h2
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
    ! grep -qs '^ready' "node-$1.out" || return 0
    kill -0 "${nodes[$1]}" || break
    sleep 0.5
  done
  tail -n 40 "node-$1.log" >&2
  return 1
}

# Starts a gateway for the log $1, at the URL $gateway. It is tracked as process 0.
gateway=http://127.0.0.1:$base
start_gateway() {
  printf 'listen: 127.0.0.1:%d\ntargets: %s\nlog: %s\nidentity: {mode: open}\n' "$base" "$VARVE_TARGET" "$1" >gateway.yaml
  rm -f node-0.out
  "$release/varve" gateway --config gateway.yaml >node-0.out 2>node-0.log &
  nodes[0]=$!
  ready 0
}

stop_gateway() {
  kill "${nodes[0]}"
  wait "${nodes[0]}" || true
  unset 'nodes[0]'
}

nodes=()
stop() {
  [ ${#nodes[@]} = 0 ] || kill "${nodes[@]}" 2>/dev/null || true
  wait || true
  nodes=()
}

# Debian keeps the server's programs off the PATH, and they refuse to run as root.
postgres() (
  PATH=$PATH$(printf ':%s' /usr/lib/postgresql/*/bin)
  cd "$work/postgres"
  [ "$EUID" != 0 ] || set -- setpriv --reuid=postgres --clear-groups -- "$@"
  "$@"
)

# Sets $database to its URL.
start_postgres() {
  mkdir postgres
  [ "$EUID" != 0 ] || { chmod go+x .; chown postgres postgres; }
  database=postgresql://varve@127.0.0.1:$((base + 6))/postgres
  postgres initdb -D data -U varve -A trust -E UTF8 --no-sync >/dev/null
  postgres pg_ctl -s -D data -l log -o "-p $((base + 6)) -c listen_addresses=127.0.0.1 -k $work/postgres" -w start
}

# Only the statements: psql's meta-commands and the settings depend on PostgreSQL's version.
dump_postgres() { postgres pg_dump --inserts --no-owner "$database" | grep -Ev '^(--|\\|SET |SELECT |$)'; }

stop_postgres() {
  [ ! -e "$work/postgres/data/postmaster.pid" ] || postgres pg_ctl -s -D data stop
  rm -rf "$work/postgres"
}

# Starts a cluster of one node, whose data is in the directory $1.
start_single_node() {
  export VARVE_TARGET=127.0.0.1:$((base + 1))
  cat >node-1.yaml <<EOT
{nodeId: node-1, dataDirectory: $1, adminListen: none, tuning: {logSegmentBytes: 1MiB},
  members: [{id: node-1, clientAddress: "$VARVE_TARGET", peerAddress: "127.0.0.1:$((base + 11))"}]}
EOT
  start 1
  ready 1
}
