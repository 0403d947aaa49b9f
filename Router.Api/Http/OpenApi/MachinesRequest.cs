using System.ComponentModel;
using System.Text.Json.Serialization;

namespace Router.Api.Http.OpenApi;

[Description("Mesh settings of a request that generates no text.")]
public sealed record MachinesRequest
{
    internal const string Help = "If true, no untrusted machine reads this request. The header `x-mesh-own-machines: true` does the same.";

    [JsonPropertyName("own_machines"), DefaultValue(false), Description(Help)] public bool? OwnMachines { get; init; }
}
