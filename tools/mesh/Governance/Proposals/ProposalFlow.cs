using System.CommandLine;
using System.Security.Cryptography;
using System.Text.Json;
using Mesh.Governance;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Operations;
using Mesh.Tool.Client;
using Mesh.Tool.Keys;
using Mesh.Tool.Texts;
using Spectre.Console;

namespace Mesh.Tool.Governance.Proposals;

/// <summary>What a verb has for making its operation.</summary>
/// <param name="Configuration">The newest.</param>
/// <param name="IsDryRun">Nothing is to be written, here or there.</param>
internal sealed record ProposalContext(ParseResult Arguments, GovernanceClient Client, MeshConfiguration Configuration, bool IsDryRun, CancellationToken Cancellation)
{
    /// <param name="path">Where the bytes are from, for a message.</param>
    /// <returns>The file's name among the artifacts, its SHA-256.</returns>
    public async Task<string> UploadAsync(byte[] bytes, string path)
    {
        var hash = Convert.ToHexStringLower(SHA256.HashData(bytes));
        if (IsDryRun)
            return hash;
        var stored = Client.Read(await Client.PutAsync("governance/artifacts", bytes, Cancellation), AnswerJson.Default.ArtifactAnswer).Hash;
        return stored == hash ? hash : throw ToolException.Unverified($"The mesh stored {path} as {stored}, but its hash is {hash}.");
    }
}

/// <summary>The way of every verb that proposes: what it would change is shown, the act signed and handed in, its workflow followed.</summary>
internal sealed class ProposalFlow
{
    private static readonly TimeSpan DefaultDeadline = TimeSpan.FromDays(7);
    private readonly Terminal _terminal;
    private readonly Option<string?> _reason = new("--reason") { Description = "Reason for the proposal. Prompted for in a terminal." };
    private readonly Option<TimeSpan?> _deadline = new("--deadline")
    { Description = "Voting period, such as 90s, 15m or 12h. Default: 7d.", CustomParser = Durations.Parse, HelpName = "time" };
    private readonly Option<bool> _dryRun = new("--dry-run") { Description = "Show the change, tier and blast radius without proposing." };
    private readonly Option<bool?> _wait = new("--wait")
    { Description = "Wait for the outcome. Default: true in a terminal, unless it needs your vote." };
    private readonly Option<bool> _acceptsLoss = new("--accept-loss") { Description = "Let it take effect even if it does not pass the checks." };
    private readonly WaitOptions _waiting;

    /// <param name="hasKeyAlias">False where <c>--key</c> is the key of somebody else.</param>
    public ProposalFlow(Command command, Terminal terminal, bool hasKeyAlias = true)
    {
        _terminal = terminal;
        foreach (var option in new Option[] { _reason, _deadline, _dryRun, _wait })
            command.Options.Add(option);
        _waiting = new(command);
        Mesh = new(command, terminal);
        Keys = new(command, Mesh, hasKeyAlias);
    }

    public MeshOptions Mesh { get; }

    public MemberKeys Keys { get; }

    /// <summary>Null: the proposer must give one.</summary>
    public string? DefaultReason { get; init; }

    /// <summary>Whether the owner of a development mesh also casts the votes, and waits for the outcome.</summary>
    public bool IsApprovedByOwner { get; init; }

    public bool IsDryRun(ParseResult arguments) => arguments.GetValue(_dryRun);

    /// <summary>A command that proposes what <paramref name="make"/> makes of its arguments.</summary>
    public static void Attach(Verb command, Terminal terminal, Func<ParseResult, Operation> make) =>
        Attach(command, terminal, context => Task.FromResult(make(context.Arguments)));

    /// <inheritdoc cref="Attach(Verb, Terminal, Func{ParseResult, Operation})"/>
    public static void Attach(Verb command, Terminal terminal, Func<ProposalContext, Task<Operation>> make, bool hasKeyAlias = true)
    {
        var flow = new ProposalFlow(command, terminal, hasKeyAlias);
        command.Does(terminal, (arguments, cancellationToken) => flow.ProposeAsync(arguments, make, cancellationToken));
    }

    /// <inheritdoc cref="AttachChecked(Verb, Terminal, Func{ProposalContext, Task{Operation}})"/>
    public static void AttachChecked(Verb command, Terminal terminal, Func<ParseResult, Operation> make) =>
        AttachChecked(command, terminal, context => Task.FromResult(make(context.Arguments)));

    /// <summary>As <c>Attach</c>, for a change that is tried on the checks.</summary>
    public static void AttachChecked(Verb command, Terminal terminal, Func<ProposalContext, Task<Operation>> make)
    {
        var flow = new ProposalFlow(command, terminal);
        command.Options.Add(flow._acceptsLoss);
        command.Does(terminal, (arguments, cancellationToken) => flow.ProposeAsync(arguments, make, cancellationToken));
    }

    /// <returns>The exit code.</returns>
    public async Task<int> ProposeAsync(ParseResult arguments, Func<ProposalContext, Task<Operation>> make, CancellationToken cancellationToken)
    {
        var (isDryRun, isInteractive) = (arguments.GetValue(_dryRun), Mesh.IsInteractive(arguments));
        var reason = arguments.GetValue(_reason) ?? DefaultReason;
        if (string.IsNullOrWhiteSpace(reason) && !isDryRun && !isInteractive)
            throw ToolException.Usage("A reason is required: --reason TEXT.");
        var owner = isDryRun ? null : await Keys.OwnerAsync(arguments, cancellationToken);
        using var key = isDryRun ? null : owner?.Key() ?? Keys.Load(arguments);
        using var client = Mesh.Open(arguments);
        var configuration = await client.ConfigurationAsync(cancellationToken);
        var operation = await make(new(arguments, client, configuration, isDryRun, cancellationToken));
        // There may be thousands of machines, and only the JSON of a dry run shows them.
        var path = isDryRun && Mesh.IsJson(arguments) ? "governance/dry-run" : "governance/dry-run?machines=false";
        var raw = await client.PostAsync(path, $$"""{"operation":{{JsonSerializer.Serialize(operation, GovernanceJson.Default.Operation)}}}""", cancellationToken);
        var change = client.Read(raw, AnswerJson.Default.DryRunAnswer);
        _terminal.Say($"{(isDryRun ? "Would propose" : "Proposing")} {ProposalView.Text(operation)}");
        if (await RouterPools.DescribeAsync(client, (operation as PoolOperation)?.Pool, cancellationToken) is { } pool)
            _terminal.Say($"Pool: {pool}");
        if (await Grantees.DescribeAsync(client, operation, cancellationToken) is { } grant)
            _terminal.Say($"{grant}");
        if (change.Refused is null)
            Show(change, operation, isResult: isDryRun && !Mesh.IsJson(arguments));
        if (isDryRun && Mesh.IsJson(arguments))
            _terminal.Print(raw.GetRawText());
        if (change.Refused is { } refused)
            throw new ToolException(ExitCode.Refused, refused);
        if (isDryRun)
            return ExitCode.Ok;

        reason = string.IsNullOrWhiteSpace(reason) ? await _terminal.AskAsync("Why?", cancellationToken) : reason;
        var deadline = _terminal.Now + (long)Math.Max(1, (arguments.GetValue(_deadline) ?? DefaultDeadline).TotalSeconds);
        var nonce = RandomNumberGenerator.GetHexString(32, lowercase: true);
        var proposal = new Proposal(configuration.Mesh, key!.Name, operation, reason, _terminal.Now, deadline, nonce);
        var act = SignedAct.Sign(proposal with { AcceptsLoss = arguments.GetValue(_acceptsLoss) }, key);
        var answer = await client.PostNoteAsync("governance/proposals", act.Note.ToString(), cancellationToken);
        if (client.Read(answer, AnswerJson.Default.ProposedAnswer) is var proposed && proposed.Hash != act.Hash)
            throw ToolException.Unverified($"The mesh recorded proposal {proposed.Hash} instead of the signed one, {act.Hash}.");
        // The owner would wait for their own vote.
        var needsOwner = owner is not null && proposed.Tier is not ("read_only" or "sandbox_test");
        if (needsOwner && IsApprovedByOwner)
            (answer, _) = await VoteVerb.DecideAsync(
                _terminal, client, owner!, new(configuration.Mesh, act.Hash, VoteChoice.Approve, deadline, "", null), cancellationToken);
        else if (needsOwner)
            _terminal.Say($"Approve it with `mesh approve {Plain.Short(act.Hash)}`.");
        if (arguments.GetValue(_wait) ?? (needsOwner ? IsApprovedByOwner && !IsOpen(client, answer) : isInteractive))
            return await new ProposalWatch(_terminal, client, Mesh.IsJson(arguments)).FollowAsync(act.Hash, _waiting.Timeout(arguments), cancellationToken);
        _terminal.Print(Mesh.IsJson(arguments) ? answer.GetRawText() : act.Hash);
        if (operation is AddChecks added)
            _terminal.Say($"Added {added.Questions} checks as '{added.Name}'. Later changes are tried on them.");
        else
            _terminal.Say($"Proposed: {Next(proposed.Tier, operation)}. Follow it with `mesh show {Plain.Short(act.Hash)} --wait`.");
        return ExitCode.Ok;
    }

    /// <summary>The owner's keys may be too few, once there are more members.</summary>
    private static bool IsOpen(GovernanceClient client, JsonElement proposal) =>
        VoteVerb.StatusOf(client.Read(proposal, AnswerJson.Default.ProposalAnswer)) == "open";

    private void Show(DryRunAnswer change, Operation operation, bool isResult)
    {
        var console = isResult ? _terminal.Out : _terminal.Error;
        console.Write(ProposalView.Diff([.. change.Diff.Select(d => d.Field)]));
        console.MarkupLine(Plain.Markup($"Tier {change.Tier}: {Next(change.Tier, operation)}."));
        if (change.BlastRadius is { } blast)
            console.MarkupLine(Plain.Markup($"Affects: {blast.Text}"));
        if (change.Warning is { } warning)
            _terminal.Say($"{warning}");
    }

    /// <summary>What has to happen, by the tier.</summary>
    private static string Next(string tier, Operation operation) => tier switch
    {
        "suggest" => "one approver decides",
        "sandbox_test" when operation is AddChecks => "it takes effect at once",
        "sandbox_test" => "it runs at once, without live traffic",
        "deploy_minor" when operation is SetVoters or TuneModels => "approvers vote, then it takes effect unless answers get worse",
        "deploy_minor" when operation is ShareMemories or UnshareMemories or FleetOperation or GrantOperation or Rollback => "approvers vote, then it takes effect",
        "deploy_minor" => "approvers vote, then it is deployed, and rolled back automatically if results get worse",
        _ => "all other approvers must approve and the review period must pass; one rejection ends it",
    };
}

/// <summary>How long a verb follows what it began.</summary>
internal sealed class WaitOptions
{
    private readonly Option<TimeSpan?> _timeout = new("--timeout") { Description = "Maximum time to wait. Default: no limit.", CustomParser = Durations.Parse, HelpName = "time" };

    public WaitOptions(Command command) => command.Options.Add(_timeout);

    public TimeSpan? Timeout(ParseResult arguments) => arguments.GetValue(_timeout);
}
