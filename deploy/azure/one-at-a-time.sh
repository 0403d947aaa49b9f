# Runs a program in the youngest replica of an app, after the older ones have stopped theirs: one-at-a-time.sh SHARED OWN PROGRAM...
# Container Apps starts a new replica first, and stops the old one when the new one is ready. But a witness cannot start while another has its folder.
# SHARED is a folder of all replicas, with a file for each one that wants to run. OWN is a folder that lives as long as this replica.
shared=$1 born=$2/born program=
shift 2
mkdir -p "$shared" || exit
[ -s "$born" ] || date +%s%N > "$born" || exit
read -r me < "$born"

any() { for other in "$shared"/*; do [ -e "$other" ] && [ "${other##*/}" "$1" "$me" ] && return; done; }
# In the background, so that a signal ends it at once.
pause() { sleep "$1" & wait $!; }
leave() {
  trap '' TERM INT
  [ -z "$program" ] || { kill "$program" 2>/dev/null; wait "$program"; }
  rm -f "$shared/$me"
}
trap leave EXIT
trap 'exit 0' TERM INT

# If the younger replica fails, this one runs again.
while any -gt; do pause 5; done
: > "$shared/$me" || exit

# A killed replica leaves its file behind. If it lives after all, node.lock still keeps a second witness out.
waited=0
while any -lt; do
  [ $((waited += 1)) -le 60 ] || rm -f "$other"
  pause 1
done

"$@" &
program=$!
while kill -0 "$program" 2>/dev/null; do
  if any -gt; then echo 'A newer replica takes over.'; exit 0; fi
  pause 5
done
wait "$program"
status=$? program=
exit $status
