using Mesh.Contracts.Servers;
using Mesh.Servers.Fields;
using Mesh.Servers.Wire;

namespace Mesh.Servers.Programs.OpenAI;

/// <summary>An unknown server. It gets only OpenAI's fields.</summary>
internal class CompatibleProgram(ServerHttp http, OptionTable options, string name, string? phrase = null) : OpenAIProgram(http, options, name, phrase)
{
    public CompatibleProgram(ServerHttp http) : this(http, OptionTable.OpenAI, "OpenAI-compatible server", "an OpenAI-compatible server")
    {
    }

    /// <summary>Without a limit, mlx-lm ends an answer after 512 tokens.</summary>
    public bool NeedsLimit { get; init; }

    protected override string[] ReasoningFields => [];

    protected override bool Ranks => false;

    public override Task<OpenAnswer> OpenAsync(ServerRequest request, KnownModel model, CancellationToken cancellationToken)
    {
        var parser = Prepare(request, model.Listed, takesEffort: true);
        var body = BodyOf(request, model.Listed, request.Schema is null ? null : ClientJson.Parse(request.Schema, Refusals.Schema));
        if (request.Effort() is { } effort)
            body[Refusals.Effort] = effort;
        return OpenWithinRoomAsync(request, model.Listed, body, parser, cancellationToken);
    }

    protected override bool SendsLimit(ServerRequest request, ServerModel model) => NeedsLimit || base.SendsLimit(request, model);

    /// <summary>Refuses what OpenAI's API has no field for.</summary>
    protected ChunkParser Prepare(ServerRequest request, ServerModel model, bool takesEffort)
    {
        Refuse.ContinuingIf(request.Continues, "an assistant's message");
        RefuseCommon(request, model);
        Refuse.If(request.Grammar is not null, "grammar");
        Refuse.If(request is { Prompt: not null, Schema: not null }, Refusals.Schema, "apply it outside a chat");
        Refuse.OtherVariables(request);
        var field = request.Thinks() == false ? Refusals.Thinking : takesEffort || request.Effort() is null ? null : Refusals.Effort;
        return new(request) { Check = field is null ? Refuse.BeyondBudget(request) : Refuse.AnyReasoning(field) };
    }
}
