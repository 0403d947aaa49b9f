using System.CommandLine;
using Mesh.Governance.Acts;
using Mesh.Governance.Operations;
using Mesh.Tool.Corrections;
using Mesh.Tool.Governance.Proposals;

namespace Mesh.Tool.Memories;

/// <summary><c>mesh remember share</c> and <c>unshare</c>. The owner's API key offers a memory, and a member's key proposes it.</summary>
internal static class ShareVerb
{
    public static Command Share(Terminal terminal)
    {
        var names = new Argument<string[]>("memory") { Description = "Ids of your memories, or hashes of offered ones.", Arity = ArgumentArity.OneOrMore };
        var command = new Verb("share", "Propose to share memories with everybody. Without --as, an id is only offered, and a hash is proposed.",
            "mesh remember share mem_1f2e3d4c")
        { names };
        var flow = new ProposalFlow(command, terminal) { DefaultReason = "Everybody should get these corrections." };
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            var named = Bounded(arguments.GetValue(names)!);
            if (flow.Keys.IsNamed(arguments) || flow.IsDryRun(arguments) || named.All(SignedAct.IsHash))
                return await flow.ProposeAsync(arguments,
                    async context => new ShareMemories(HashesOf(await OfferAsync(terminal, new(context.Client), named, context.IsDryRun, cancellationToken))), cancellationToken);
            using var router = flow.Mesh.Open(arguments);
            router.Service = "memory";
            var offered = await OfferAsync(terminal, new(router), named, isDryRun: false, cancellationToken);
            var isOwner = await flow.Keys.OwnerAsync(arguments, cancellationToken) is not null;
            terminal.Say($"Offered {MemoryView.Count(offered.Count)} for voters to read. Nothing is proposed yet. A member does that with:");
            terminal.Print(flow.Mesh.IsJson(arguments) ? $"[{string.Join(',', offered.Select(MemoryView.Json))}]"
                : $"mesh remember share {string.Join(' ', HashesOf(offered))}{(isOwner ? "" : " --as MEMBER")}");
            return ExitCode.Ok;
        });
        return command;
    }

    public static Command Unshare(Terminal terminal)
    {
        var names = new Argument<string[]>("memory") { Description = "Ids or hashes of shared memories." };
        var gone = new Option<bool>("--gone") { Description = $"Free the places of up to {MemoryChanges.MaxHashes} shared memories that were deleted or replaced." };
        var command = new Verb("unshare", "Propose to stop sharing memories. Their owners keep them.", "mesh remember unshare mem_1f2e3d4c") { names, gone };
        var flow = new ProposalFlow(command, terminal) { DefaultReason = "These corrections should not be shared." };
        command.Does(terminal, (arguments, cancellationToken) =>
        {
            var named = Bounded(arguments.GetValue(names)!);
            if (arguments.GetValue(gone) == named.Length > 0)
                throw ToolException.Usage("Give either memories or --gone.");
            return flow.ProposeAsync(arguments, async context =>
            {
                var hashes = arguments.GetValue(gone) ? await GoneAsync(context) : [];
                foreach (var name in named)
                    hashes.Add(SignedAct.IsHash(name) ? name : (await new MemoryClient(context.Client).GetAsync(name, cancellationToken)).Hash);
                return new UnshareMemories([.. hashes.Distinct()]);
            }, cancellationToken);
        });
        return command;
    }

    /// <summary>None is offered unless all are found.</summary>
    private static async Task<List<StoredMemory>> OfferAsync(Terminal terminal, MemoryClient client, string[] names, bool isDryRun, CancellationToken cancellationToken)
    {
        var memories = new List<StoredMemory>();
        foreach (var name in names)
            memories.Add(!SignedAct.IsHash(name) ? await client.GetAsync(name, cancellationToken)
                : await client.FindOfferAsync(name, cancellationToken) ?? throw new ToolException(ExitCode.Refused, $"{MemoryView.TitleOf(name)}: {MemoryView.Gone}"));
        foreach (var memory in memories)
        {
            if (memory.Own && !isDryRun)
                await client.OfferAsync(memory.Id, cancellationToken);
            await terminal.Error.Profile.Out.Writer.WriteLineAsync(MemoryView.Text(MemoryView.TitleOf(memory.Hash), memory), cancellationToken);
        }
        return memories;
    }

    private static async Task<List<string>> GoneAsync(ProposalContext context)
    {
        var gone = new List<string>();
        foreach (var hash in context.Configuration.SharedMemories ?? [])
            if (gone.Count < MemoryChanges.MaxHashes && await new MemoryClient(context.Client).FindOfferAsync(hash, context.Cancellation) is null)
                gone.Add(hash);
        return gone.Count > 0 ? gone : throw new ToolException(ExitCode.Refused, "No shared memory is gone.");
    }

    private static string[] HashesOf(List<StoredMemory> memories) => [.. memories.Select(memory => memory.Hash).Distinct()];

    private static string[] Bounded(string[] names) => names.Distinct().ToArray() is { Length: <= MemoryChanges.MaxHashes } named ? named
        : throw ToolException.Usage($"A proposal can name at most {MemoryChanges.MaxHashes} memories.");
}
