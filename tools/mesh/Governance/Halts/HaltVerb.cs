using System.CommandLine;
using System.Security.Cryptography;
using System.Text.Json;
using Mesh.Contracts.Timing;
using Mesh.Governance.Acts;
using Mesh.Hosting.Keys;
using Mesh.Tool.Client;
using Mesh.Tool.Keys;
using Mesh.Tool.Texts;

namespace Mesh.Tool.Governance.Halts;

/// <summary><c>mesh halt</c>: one member on call stops the mesh.</summary>
internal static class HaltVerb
{
    private static readonly TimeSpan DefaultPatience = TimeSpan.FromSeconds(5), QuestionTimeout = TimeSpan.FromSeconds(2);

    public static Command Create(Terminal terminal)
    {
        var reason = new Option<string>("--reason") { Description = "Reason for the halt.", Required = true };
        var yes = new Option<bool>("--yes") { Description = "Do not ask for confirmation." };
        var direct = new Option<string[]?>("--direct")
        {
            Description = "Contact these nodes directly; without addresses, those of the genesis.",
            Arity = ArgumentArity.ZeroOrMore,
            AllowMultipleArgumentsPerToken = true,
            HelpName = "url"
        };
        var print = new Option<bool>("--print") { Description = "Print the signed note; send nothing." };
        var name = new Option<string?>("--mesh") { Description = "Mesh name. Default: from the genesis or router." };
        var timeout = new Option<TimeSpan?>("--timeout") { Description = "Timeout for --direct. Default: 5s.", CustomParser = Durations.Parse, HelpName = "time" };
        var command = new Verb("halt", "Stop all answers, and undo the last three changes to answers. Restrictions and members stay.",
            "mesh halt --yes --reason 'it insults people'\nmesh halt --yes --reason 'it insults people' --direct http://10.0.0.1:8080 http://10.0.0.2:8090")
        {
            reason, yes, direct, print, name, timeout,
        };
        var mesh = new MeshOptions(command, terminal) { ChecksProtocol = false };
        var keys = new MemberKeys(command, mesh);
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            var isDirect = arguments.GetResult(direct) is { Implicit: false };
            var asks = !isDirect && !arguments.GetValue(print) && mesh.GivenUrl(arguments) is not null;
            var owner = keys.MayBeOwner(arguments) ? await OwnerAsync(terminal, mesh, keys, arguments, asks, cancellationToken) : null;
            using var key = owner?.Key() ?? keys.Load(arguments);
            var urls = isDirect ? Urls(arguments.GetValue(direct) ?? [], mesh, arguments) : [];
            var of = await MeshNames.FindAsync(arguments.GetValue(name), mesh, arguments, cancellationToken);
            var order = SignedAct.Sign(new HaltOrder(of, key.Name, arguments.GetValue(reason)!, terminal.Now, RandomNumberGenerator.GetHexString(32, lowercase: true)), key);
            var note = order.Note.ToString();
            if (arguments.GetValue(print))
            {
                terminal.Out.Profile.Out.Writer.Write(note);
                return ExitCode.Ok;
            }
            var confirms = mesh.IsInteractive(arguments) && !arguments.GetValue(yes);
            using var client = isDirect ? null : mesh.Open(arguments);
            if (confirms && client is not null)
                Reach.SayEffect(terminal, await AskAsync(terminal, t => client.GetAsync("governance/halt", t), default, cancellationToken));
            if (confirms && !await terminal.ConfirmAsync($"Halt the mesh {of} as {key.Name}?", cancellationToken))
                throw new ToolException(ExitCode.Refused, "The mesh was not halted.");
            if (client is null)
            {
                var halt = new DirectHalt(terminal);
                return halt.Report(await halt.SendAsync(urls, note, arguments.GetValue(timeout) ?? DefaultPatience, cancellationToken), mesh.IsJson(arguments));
            }
            // Whoever halts must learn at once that --direct is needed.
            client.WaitsForMajority = false;
            return Report(terminal, await SendAsync(client, note, cancellationToken), order.Hash, mesh.IsJson(arguments), owner is not null);
        });
        return command;
    }

    /// <summary>A halt must work while governance is down, so the genesis on this machine is enough.</summary>
    /// <param name="asks">The address may be another mesh's, which gets a moment to say so.</param>
    private static async Task<Owner?> OwnerAsync(
        Terminal terminal, MeshOptions mesh, MemberKeys keys, ParseResult arguments, bool asks, CancellationToken cancellationToken)
    {
        if (keys.OwnerOf(arguments, mesh.Genesis(arguments, null)?.Configuration) is not { } local)
            return await keys.OwnerAsync(arguments, cancellationToken);
        return asks ? await AskAsync(terminal, token => keys.OwnerAsync(arguments, token), local, cancellationToken) : local;
    }

    private static async Task<T> AskAsync<T>(
        Terminal terminal, Func<CancellationToken, Task<T>> ask, T otherwise, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(QuestionTimeout, terminal.Clock, cancellationToken);
        try
        {
            return await ask(deadline.Token);
        }
        catch (Exception fault) when (fault is ToolException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            return otherwise;
        }
    }

    private static async Task<JsonElement> SendAsync(GovernanceClient client, string note, CancellationToken cancellationToken)
    {
        try
        {
            return await client.PostNoteAsync("governance/halt", note, cancellationToken);
        }
        catch (ToolException fault) when (fault.Code is ExitCode.Unreachable or ExitCode.TimedOut)
        {
            throw new ToolException(fault.Code, $"{fault.Message} Use `mesh halt --direct URL...` to contact the nodes directly.");
        }
    }

    /// <summary>Who was reached, and whether the ledger has it.</summary>
    private static int Report(Terminal terminal, JsonElement answer, string id, bool isJson, bool isOwner)
    {
        var reach = Reach.Of(answer);
        terminal.Print(isJson ? answer.GetRawText() : id);
        reach.SayReached(terminal, "Halted", isOwner ? " `mesh resume --reason TEXT` ends the halt." : " Two other members must sign `mesh resume`.");
        Reach.SayEffect(terminal, answer);
        if (answer.TryGetProperty("committed", out var committed) && committed.ValueKind == JsonValueKind.False)
        {
            var state = answer.TryGetProperty("index", out var index) ? $"Ledger entry {index} is waiting for a majority of witnesses" : "It is not in the ledger yet";
            terminal.Say($"{state}. This completes automatically and does not delay the halt.");
        }
        return reach.SayUnreached(terminal, "Contact them with --direct, or wait for their lease to expire.");
    }

    private static Uri[] Urls(string[] named, MeshOptions mesh, ParseResult arguments)
    {
        if (named.Length == 0)
            named = [.. (mesh.Genesis(arguments, null)?.Configuration.Nodes ?? []).Select(n => n.Url).OfType<string>()];
        return named.Length > 0 ? [.. named.Distinct().Select(MeshOptions.UrlOf)]
            : throw ToolException.Usage($"Specify the nodes' addresses after --direct: {mesh.GenesisPath(arguments)} has none.");
    }
}
