using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;

namespace Router.Api.Http.OpenApi;

public sealed record SetExamplesRequest
{
    internal const string Rule = "5 to 20 different questions of the expert's field, each of at most 500 characters. An empty list means none.";

    [JsonPropertyName("examples"), Required, MaxLength(20), Description(Rule)] public IReadOnlyList<string> Examples { get; init; } = [];
}
