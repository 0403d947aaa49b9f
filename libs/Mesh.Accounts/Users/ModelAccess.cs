using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Platform.Keys;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Mesh.Serving.Requests;

namespace Mesh.Accounts.Users;

/// <summary>
/// Keeps a key to its list of models. Both the list and the request are resolved first, so all names of a model count alike.
/// An ensemble on the list may be used as the mesh composes it, but does not put its members on the list.
/// </summary>
public sealed class ModelAccess
{
    private const int MaxShown = 8;

    /// <summary>With these, a request would choose who answers for an ensemble.</summary>
    private static readonly string[] ChoosingSettings = ["gate", "k"];

    private readonly string _key;
    private readonly IReadOnlyList<string> _names;
    private readonly ExpertDirectory _experts;
    private readonly ModelDirectory _models;
    private readonly HashSet<(ExpertId? Expert, string? Ensemble)> _allowed;

    private ModelAccess(string key, IReadOnlyList<string> names, ExpertDirectory experts, ModelDirectory models)
    {
        (_key, _names, _experts, _models) = (key, names, experts, models);
        _allowed = [.. names.Select(_experts.Named).OfType<ModelTarget>().Select(IdentityOf)];
    }

    /// <returns>Null: the caller may use every model.</returns>
    public static ModelAccess? Of(ApiKey? key, ExpertDirectory experts, ModelDirectory models) =>
        key is { Limits.Models: { } names } ? new(key.Name, names, experts, models) : null;

    public bool Allows(ServedModel model) => model.Expert is { } expert ? Allows(expert.Id) : _allowed.Contains((null, model.Name));

    public bool Allows(ExpertId expert) => _allowed.Contains((_experts.ExpertOf(expert), null));

    /// <param name="model">Null: the default one.</param>
    /// <exception cref="ApiException">Not found: there is no such model, or the key may not use it.</exception>
    public ModelTarget Check(string? model, string field = "model")
    {
        var target = _models.Find(model ??= ModelDirectory.Mixture);
        return _allowed.Contains(IdentityOf(target)) ? target : throw Refusal($"may not use the model '{model}'", field, model);
    }

    /// <summary>Checks every model that a request names.</summary>
    /// <inheritdoc cref="Check(string?, string)"/>
    public void Check(CompletionSettings settings)
    {
        var target = Check(settings.Model);
        if (settings.Escalate is { } larger)
            Check(larger, "mesh.escalate");
        if (settings.Ensemble is not { } own)
            return;
        foreach (var (i, name) in (own.Experts ?? []).Index())
            Check(name, $"mesh.experts[{i}]");
        var choosing = own.GateHash is not null ? "gate_hash" : Array.Find(ChoosingSettings, name => own.Settings[name] is not null);
        if (choosing is not null && target.Expert is null && own.Experts is null && !(target.Ensemble?.Experts ?? _experts.Experts).All(Allows))
            throw Refusal($"may not set 'mesh.{choosing}', because it may not use every member of '{settings.Model}'",
                $"mesh.{choosing}", settings.Model);
    }

    private (ExpertId?, string?) IdentityOf(ModelTarget target) =>
        target.Expert is { } expert ? (_experts.ExpertOf(expert.Id), null) : (null, target.Ensemble?.Name ?? ModelDirectory.Mixture);

    private ForbiddenModelException Refusal(string what, string field, string model) => new(
        $"The API key '{_key}' {what}. It is limited to: {string.Join(", ", _names.Take(MaxShown))}{(_names.Count > MaxShown ? " and more" : "")}.",
        field, model);
}

/// <summary>The model exists, and the key may not use it. OpenAI's clients know this as a model that is not found.</summary>
public sealed class ForbiddenModelException(string message, string field, string model)
    : ApiException(ErrorKind.NotFound, message, field, "model_not_found")
{
    public string Model { get; } = model;
}
