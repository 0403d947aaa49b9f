using Mesh.Contracts.Requests;
using Mesh.Contracts.Servers;
using Mesh.Servers.Fields;
using Mesh.Servers.Wire;

namespace Mesh.Servers.Programs;

/// <summary>A model, with what its program must remember about it.</summary>
/// <param name="Listed">Its texts are still as the server sent them.</param>
internal record KnownModel(ServerModel Listed);

/// <summary>The API of one kind of server. Callers bound the time.</summary>
/// <param name="name">For a listing.</param>
/// <param name="phrase">For a sentence, if the name does not fit there.</param>
internal abstract class ServerProgram(ServerHttp http, string name, string? phrase = null)
{
    public string Name => name;

    public Refusals Refuse { get; } = new(phrase ?? name);

    protected ServerHttp Http => http;

    public abstract Task<IReadOnlyList<KnownModel>> ListAsync(CancellationToken cancellationToken);

    public abstract Task<OpenAnswer> OpenAsync(ServerRequest request, KnownModel model, CancellationToken cancellationToken);

    /// <inheritdoc cref="IServer.CountAsync"/>
    public virtual Task<int?> CountAsync(ServerRequest request, CancellationToken cancellationToken) => Task.FromResult<int?>(null);

    public abstract Task<ServerVectors> EmbedAsync(ServerTexts request, CancellationToken cancellationToken);

    public virtual Task UnloadAsync(KnownModel model, CancellationToken cancellationToken) =>
        throw ApiErrors.Unsupported("keep_alive", $"This model runs on {phrase ?? name}, which cannot be asked to unload it. Stop the model there.");

    /// <summary>What no program but a mesh does reliably.</summary>
    protected void RefuseCommon(ServerRequest request, ServerModel model)
    {
        var isConstrained = request.Schema is not null || request.Grammar is not null;
        Refuse.If(model.Sees == false && request.HasImages(), "messages", "show images to this model", "Leave the images out");
        Refuse.If(isConstrained && request.Tools.Count > 0, request.Schema is null ? "grammar" : Refusals.Schema, "apply it together with tools", "Leave one of them out");
        if (request is not { Continues: true, Messages: [.., var last] })
            return;
        Refuse.ContinuingIf(isConstrained || request.MustCall || last.Calls.Count > 0 || last.Images.Count > 0, "a call or a text with a fixed format");
        // A server drops the white space around reasoning, so the text that the model wrote cannot be put together again.
        Refuse.ContinuingIf(last.Reasoning is { Length: > 0 }, "an answer that has reasoning");
    }
}
