using System.Text.Json.Serialization;

namespace Mesh.Contracts.Experts;

/// <summary>How people have voted to run an expert. It goes over the catalogue and the machines' settings. Null decides nothing.</summary>
public sealed record ModelTuning(ExpertId Expert)
{
    /// <summary>-1: until memory is short. A request's own value still comes first.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? KeepAliveSeconds { get; init; }

    /// <inheritdoc cref="ExpertSpec.ContextLength"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? ContextLength { get; init; }

    /// <summary><c>f16</c> or <c>q8_0</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? CacheType { get; init; }

    /// <summary>The names of the workers and own machines that run it. Others do so only while none of these can.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Machines { get; init; }
}
