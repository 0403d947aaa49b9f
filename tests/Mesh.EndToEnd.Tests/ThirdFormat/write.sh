#!/usr/bin/env bash
# Runs a release as a user would, and packs what it wrote and answered for ThirdFormatTests. All keys in the archive are throw-away keys.
# Usage: write.sh CHECKOUT ARCHIVE [PORT]. The checkout is built (Debug); PORT and the two after it are free. Needs curl, jq and faketime.
set -euo pipefail
checkout=$(realpath "$1") archive=$(realpath -m "$2") port=${3:-18080}

# The clock is 60 days behind, so all that expires in a day or a week has expired when the test first runs.
# Not more: Aspire's orchestrator keeps the real clock, and its certificate holds for 90 days.
[[ -v FAKETIME ]] || FAKETIME_FORCE_MONOTONIC_FIX=0 NO_FAKE_STAT=1 exec faketime -m --exclude-monotonic -f -60d bash "$0" "$@"

# The state names the model files, so they get a path that says nothing of this machine.
work=/tmp/old-mesh
mkdir "$work"
trap 'kill $(jobs -p) 2> /dev/null || true; wait; echo "Remove $work when you no longer need its logs."' EXIT
cd "$work"
mkdir answers home models
cp "$checkout"/models/*.gguf "$checkout/models/gate.json" models
export HOME=$work/home Mesh__Data=$work/mesh MESH_URL=http://127.0.0.1:$port

tool=$checkout/tools/mesh/bin/Debug/net10.0/mesh.dll
mesh() { dotnet "$tool" "$@"; }
get() { curl -fsS "$MESH_URL/$1"; }
post() { curl -fsS "$MESH_URL/$1" -H 'content-type: application/json' -d "$2" "${@:3}"; }
ask() { post v1/chat/completions "$(jq -n --arg m "$1" --arg q "$2" '{model: $m, temperature: 0, max_tokens: 16, messages: [{role: "user", content: $q}]}')"; }
await() {
    for _ in {1..300}; do
        [[ $(get "$1" 2> /dev/null | jq "$2") == true ]] && return
        sleep 1
    done
    echo "$1 never had $2" >&2
    return 1
}

# 1. Train a gate from questions.
n=0
for word in river house stone bread cloud horse light water field night; do
    printf '{"domain": "%s", "question": "%s"}\n' arithmetic "What is $((n += 7)) + 25?" lexicon "Define $word." unix "man get$word" \
        scripture "Continue the verse: And the $word was" code "Write a Python function $word that does this: return it" general "Tell me of the $word."
done > questions.jsonl
mesh train gate --models models --reader generalist --questions questions.jsonl --out gate.json

# 2. Start the mesh, and vote the gate in. A canary can undo it by chance: then run this again.
dotnet "$checkout/AppHost/bin/Debug/net10.0/AppHost.dll" --Mesh:Sidecar=embedded --Mesh:Port="$port" --Mesh:Models="$work/models" --Mesh:GateFile="$work/models/gate.json" \
    --Mesh:Gateway:Address=127.0.0.1 --Mesh:Gateway:Port=$((port + 1)) --Mesh:Fieldprint:ReportInterval=00:00:02 --Mesh:SelfPrompt:Interval=00:00:00 > mesh.log 2>&1 &
host=$!
await mesh/status '.governance.lease == "held"'
await mesh/experts '[.experts[] | select(.state == "ready")] | length == 6'
proposal=$(mesh propose gate gate.json --reason 'it reads the question' --as ada --wait false)
mesh approve "$proposal" --as ben --yes
mesh approve "$proposal" --as cleo --yes
mesh show "$proposal" --wait
await mesh/status '.gate_reader == "generalist" and .governance.canary == null'

# 3. Rate answers of single experts and of the mixture.
for word in river house stone; do
    for rating in generalist:up lexicon:down mesh:down; do
        id=$(ask "${rating%:*}" "Define $word." | jq .id)
        post mesh/feedback "{\"completion_id\": $id, \"vote\": \"${rating#*:}\", \"prompt\": \"Define $word.\"}"
    done
done
await mesh/learning '.lessons == 9'

# 4. A machine joins, passes three audits and leaves.
await governance/machines '.gateways | length == 2'
dotnet "$tool" join "$(mesh invite --name sam --json | jq -r .token)" --models models/arithmetic.gguf --data sam > sam.log 2>&1 &
machine=$!
await mesh/experts 'any(.experts[]; .id == "sam" and .state == "ready")'
for audits in 1 2 3; do
    ask sam "What is 17 + 2$audits?" > /dev/null
    await mesh/audits "any(.data[]; .expert == \"sam\" and .passed == $audits)"
done
await 'ledger/find?type=audits' '[.. | .note? | strings | split("\n")[1] | fromjson | .findings[].sessions] | add >= 3'
kill "$machine" && wait "$machine" || true

# 5. Keep what it answers now, stop it, and pack.
for path in governance/{audits,configuration,machines} "governance/proposals/$proposal" mesh/{audits,feedback,learning,learning/feedback} ledger/checkpoint; do
    name=${path%"/$proposal"}
    get "$path" > "answers/${name//\//-}"
done
for ((index = 0; index < $(sed -n 2p answers/ledger-checkpoint); index++)); do get "ledger/entry/$index" && echo; done > answers/ledger-entries
post mesh/select '{"messages": [{"role": "user", "content": "What is 17 + 25?"}]}' > answers/mesh-select
kill "$host" && wait "$host"
tar --create --sort=name --owner=0 --group=0 --numeric-owner --exclude=logs --exclude=anchors --exclude=cores answers mesh sam | gzip -9n > "$archive"
