#!/bin/bash
# Stands in for the start scripts of the images in compose.yaml. The name under which it is called selects one.
set -euo pipefail

java=("$JAVA_HOME/bin/java" -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Dorg.slf4j.simpleLogger.defaultLogLevel=warn)
# The images have Java 11, in which these packages are open.
for p in lang lang.invoke lang.reflect io net nio text time util util.concurrent util.concurrent.atomic util.concurrent.locks; do
  java+=("--add-opens=java.base/java.$p=ALL-UNNAMED")
done
java+=(--add-opens=java.base/sun.net.util=ALL-UNNAMED)

# flink JM|TM CLASS ARGUMENT… starts a node with the memory sizes that Flink derives from its settings.
flink() {
  local kind=$1 class=$2 derived limits sizes
  shift 2
  java+=(-cp "$(printf '%s\n' /jars/*.jar | grep -v /beam- | paste -sd:)") # Beam comes with the job
  derived=$("${java[@]}" org.apache.flink.runtime.util.bash.BashJavaUtils "GET_${kind}_RESOURCE_PARAMS" --configDir /opt/flink/conf |
    sed -n 's/^BASH_JAVA_UTILS_EXEC_RESULT://p')
  { read -ra limits && read -ra sizes; } <<<"$derived"
  exec "${java[@]}" "${limits[@]}" "org.apache.flink.runtime.$class" --configDir /opt/flink/conf "${sizes[@]}" "$@"
}

case "${0##*/}" in
jobmanager.sh) flink JM entrypoint.StandaloneSessionClusterEntrypoint --executionMode cluster --host "$2" --webui-port "$3" ;;
taskmanager.sh) flink TM taskexecutor.TaskManagerRunner "${@:2}" ;;
jobserver) exec "${java[@]}" -Xmx1g -cp '/jars/*' org.apache.beam.runners.flink.FlinkJobServerDriver "$@" ;;
kafka)
  for name in "${!KAFKA_@}"; do
    echo "$(tr 'A-Z_' 'a-z.' <<<"${name#KAFKA_}")=${!name}"
  done >/tmp/server.properties
  "${java[@]}" -cp '/jars/*' kafka.tools.StorageTool format --ignore-formatted --cluster-id="$CLUSTER_ID" -c /tmp/server.properties
  exec "${java[@]}" -Xmx1g -cp '/jars/*' kafka.Kafka /tmp/server.properties
  ;;
esac
