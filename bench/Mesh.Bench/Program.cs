using Mesh.Bench.Busy;
using Mesh.Bench.Bytes;
using Mesh.Bench.Checks;
using Mesh.Bench.Distance;
using Mesh.Bench.Durability;
using Mesh.Bench.Failover;
using Mesh.Bench.Governance;
using Mesh.Bench.Inference;
using Mesh.Bench.Labs;
using Mesh.Bench.Memories;
using Mesh.Bench.Mix;
using Mesh.Bench.Pages;
using Mesh.Bench.Peer;
using Mesh.Bench.Replicas;
using Mesh.Bench.Running;
using Mesh.Bench.SelfWork;
using Mesh.Bench.Servers;
using Mesh.Bench.Sidecars;
using Mesh.Bench.Size;
using Mesh.Bench.Size.Players;
using Mesh.Bench.Split;
using Mesh.Bench.Together;
using Mesh.Bench.Transports;
using Mesh.Bench.Turns;

namespace Mesh.Bench;

/// <summary>The table of benchmarks. Exit codes: 0 measured, 1 failed, 2 wrong usage.</summary>
internal static class Program
{
    private static readonly Verb[] Verbs =
    [
        new("peer", TurnOptions.Usage, "mesh serve and llama-server in turns. A ratio above 1 means that the mesh is better.",
            PeerBench.Help, PeerBench.RunAsync),
        new("interfaces", TurnOptions.Usage, "Each interface beside llama-server, in turns. A ratio above 1 means that the mesh is faster.",
            InterfacesBench.Help, InterfacesBench.RunAsync),
        new("distance", "[rounds] [option...]", "A model on a distant machine, beside llama-server at the same distance; a mix of two distant machines.",
            DistanceBench.Help, DistanceBench.RunAsync),
        new("workday", "[model...]", "Long conversations beside llama-server, with its defaults and tuned: -b 32 and a restored slot.",
            WorkdayBench.Help, WorkdayBench.RunAsync),
        new("fairness", "[option...]", "One key floods and a second asks short questions, beside llama-server with the same 16 slots.",
            FairnessBench.Help, FairnessBench.RunAsync),
        new("switch", "[rounds] [first] [second]", "Switching between two models, against starting llama-server on each.", SwitchBench.Help, SwitchBench.RunAsync),
        new("images", "[rounds]", "The first token after an image, against llama-server with the same projector.", ImageBench.Help, ImageBench.RunAsync),
        new("split", "[model] [MB] [parts...]", "A model in two stages, against the whole model and llama-server's RPC.", SplitBench.Help, SplitBench.RunAsync),
        new("servers", "[rounds] [part...]", "llama-server and Ollama, asked directly and through the mesh in turns; pairing.", ServersBench.Help, ServersBench.RunAsync),
        new("memory", "[part...]", "Corrections: how often they are found and answered, and the time of a search.", MemoryBench.Help, MemoryBench.RunAsync),
        new("console", "[tokens] [rate]", "Long tasks in the console while a long answer streams.", ConsoleBench.Help, ConsoleBench.RunAsync),
        new("chats", "[chats] [--no-build]", "How soon synced chats are in another browser.", ChatsBench.Help, ChatsBench.RunAsync),
        new("speculation", "[rounds] [models...]", "The same greedy answers with and without speculative decoding.", SpeculationBench.Help, SpeculationBench.RunAsync),
        new("ensemble", "[rounds] [model]", "Four experts that answer together, against four bare libllama loops.", EnsembleBench.Help, EnsembleBench.RunAsync),
        new("adapter", "[rounds]", "A model with a LoRA adapter, against the model alone.", AdapterBench.Help, AdapterBench.RunAsync),
        new("idle", "[experts...]", "CPU time and memory of an idle mesh over one minute.", IdleBench.Help, IdleBench.RunAsync),
        new("bytes", "[texts]", "Bytes that an expert sends per token, and the perplexity that truncating them costs.", BytesBench.Help, BytesBench.RunAsync),
        new("router", "[rounds]", "The router's time per token by transport, with four experts that answer instantly.", RouterBench.Help, RouterBench.RunAsync),
        new("rows", "", "The time and allocations of top-256 and log-sum-exp over a row of logits.", RowBench.Help, _ => Task.FromResult(RowBench.Run())),
        new("mix", "[cell...] [--tokens N]", "A mix of 1 to 8 paced experts that replay real models behind slow links, beside the design's limit.",
            MixBench.Help, MixBench.RunAsync),
        new("busy", "[router]", "Greedy answers of a running mesh under load, against its answers when idle.", BusyBench.Help, BusyBench.RunAsync),
        new("agent", "[model] [parts...]", "Waiting before and after the agent's cure of a planted cause.", AgentBench.Help, AgentBench.RunAsync),
        new("selfwork", "[rounds]", "Users' time per token with and without background work.", SelfWorkBench.Help, SelfWorkBench.RunAsync),
        new("failover", "[meshes]", "The pause in a streamed answer when a worker is killed with SIGKILL.", FailoverBench.Help, FailoverBench.RunAsync),
        new("size", "[--machines N] [option...]", "Hundreds of machines with scripted experts join a real mesh over TLS.", SizeBench.Help, SizeBench.RunAsync),
        new("replicas", "[rounds] [part...]", "Two machines with the same model: speed, choice, prompt cache and failover.", ReplicasBench.Help, ReplicasBench.RunAsync),
        new("durability", "[seeds] [first] [part...]", "Workflows while their app or sidecar is killed with SIGKILL.", DurabilityBench.Help, DurabilityBench.RunAsync),
        new("governance", "[percent] [part...]", "Halts of 64 streams, ledger appends and proofs, rules and approvals.", GovernanceBench.Help, GovernanceBench.RunAsync),
        new("checks", "[number...]", "Damaged models and harmless changes, each proposed, approved and tried on the checks.", ChecksBench.Help, ChecksBench.RunAsync),
        new("sidecars", "[rounds] [part...]", "Workflows, actor calls, invocation and publishing on daprd and the embedded sidecar.", SidecarHelp, SidecarBench.RunAsync),
        new("windows", "[model]", "Tokens per second of batch window policies on real experts, in turns.", WindowsBench.Help, WindowsBench.RunAsync),
        new("clocks", "", "The time per token with oscillators on their own thread, and in lock-step with the tokens.", ClocksBench.Help, _ => ClocksBench.RunAsync()),
        new("positions", "", "The offset between two sessions, read from the rotation of the keys in the KV cache.", PositionsBench.Help, _ => PositionsBench.RunAsync()),
    ];

    private const string SidecarHelp = """
        Both sidecars run in turns, with the local components. Figures are medians over the rounds. daprd is skipped unless it is installed or fetched.
        Only the embedded sidecar writes a message to disk before it acknowledges it.
        rounds: 1 or more, default 5. part: workflows, actors, invocation or publish; default all.
        Target: the embedded sidecar is at least as fast in each.
        """;

    public static async Task<int> Main(string[] args)
    {
        if (args is [DurabilityBench.App, var grpc, var http, var journal, ..])
            return await DurableApp.RunAsync(grpc, http, journal, args[4..]);
        if (args is [Player.Verb, var folder])
            return await Player.RunAsync(folder);
        if (args is [PairingTime.Verb])
            return await PairingTime.RunInsideAsync();
        if (args is [] or ["--help" or "-h" or "help"])
        {
            Usage(args is [] ? Console.Error : Console.Out);
            return args is [] ? 2 : 0;
        }
        if (Array.Find(Verbs, v => v.Name == args[0]) is not { } verb)
        {
            Console.Error.WriteLine($"'{args[0]}' is not a benchmark.");
            Usage(Console.Error);
            return 2;
        }
        if (args[1..].Any(a => a is "--help" or "-h"))
        {
            // bench/run copies the second line into the data file.
            Console.WriteLine($"{verb.Name} {verb.Arguments}\n{verb.Summary}\n\n{verb.Help}");
            return 0;
        }
        try
        {
            return await verb.Run(args[1..]);
        }
        catch (BenchException wrong)
        {
            Console.Error.WriteLine($"{verb.Name}: {wrong.Message}");
            return 2;
        }
        catch (Exception fault)
        {
            Console.Error.WriteLine($"{verb.Name} failed: {fault}");
            return 1;
        }
    }

    private static void Usage(TextWriter to)
    {
        to.WriteLine("Usage: dotnet run -c Release --project bench/Mesh.Bench -- BENCHMARK [arguments] [--help]");
        foreach (var verb in Verbs)
            to.WriteLine($"  {verb.Name + " " + verb.Arguments,-36} {verb.Summary}");
        to.WriteLine($"{Models.Variable} names the GGUF file to measure; 'mesh models pull preset:smollm2' downloads one and prints its path.");
    }
}
