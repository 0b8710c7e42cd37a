// The shell script that stands in for `docker`. It starts Node.js only for the commands that can be about a node. Pure.

/** The first argument of `lenj` for the wrapper. The real Docker's path, or an empty one, and Docker's arguments follow. */
export const wrapperCommand = "kind-docker";

/** They would act on a node, and Lenj refuses them for one. */
export const refusedCommands = ["attach", "commit", "diff", "export", "rename", "stats", "top", "update", "wait"];

/** All IDs of nodes begin with it, so that the script can tell them from those of Docker. */
export const nodeIDPrefix = "1e47";

/** `lenj` is a quoted command line. `mark` is the second line of each of Lenj's scripts, which the search for Docker passes over. */
export const formatWrapper = (lenj: string, mark: string): string => `real=
IFS=:
set -f
for directory in $PATH; do
  file=\${directory:-.}/docker
  [ -f "$file" ] && [ -x "$file" ] || continue
  { read -r line && read -r line; } 2>/dev/null < "$file" && [ "$line" = '${mark}' ] && continue
  real=$file
  break
done
unset IFS
case "$1" in
container|network|ps|inspect|start|restart) is_own=yes ;;
run|create) case " $* " in *" --net"*) is_own=yes ;; *) is_own= ;; esac ;;
exec|cp|logs|port|stop|kill|pause|unpause|rm|${refusedCommands.join("|")})
  case " $* " in *-control-plane*|*-worker*|*" ${nodeIDPrefix}"*) is_own=yes ;; *) is_own= ;; esac ;;
*) is_own= ;;
esac
[ -n "$is_own" ] || [ -z "$real" ] || exec "$real" "$@"
exec ${lenj} ${wrapperCommand} "$real" "$@"
`;
