using System.Globalization;
using Mesh.Contracts.Requests;
using Microsoft.OpenApi;

namespace Router.Api.Http;

/// <summary>Reads the query of a long list. Numbers are bound as text, so that a wrong one gets a message that names it.</summary>
internal static class ListQuery
{
    private const int MaxSearch = 200, MaxShown = 64;

    public static int? Number(string name, string? given, int most = int.MaxValue) => string.IsNullOrEmpty(given) ? null
        : int.TryParse(given, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number <= most ? number
        : throw Invalid(name, given, $"a whole number from 0 to {most}");

    public static string? OneOf(string name, string? given, IReadOnlyCollection<string> known) => string.IsNullOrEmpty(given) ? null
        : known.Contains(given) ? given
        : throw Invalid(name, given, $"one of {string.Join(", ", known)}");

    public static string[] Words(string? search) => search is { Length: > MaxSearch }
        ? throw Invalid("search", search, $"at most {MaxSearch} characters")
        : search?.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries) ?? [];

    /// <summary>Tells OpenAPI which parameters are numbers.</summary>
    public static RouteHandlerBuilder WithNumbers(this RouteHandlerBuilder endpoint, params string[] names) => endpoint.AddOpenApiOperationTransformer((operation, _, _) =>
    {
        foreach (var parameter in (operation.Parameters ?? []).OfType<OpenApiParameter>().Where(parameter => names.Contains(parameter.Name)))
            parameter.Schema = new OpenApiSchema { Type = JsonSchemaType.Integer, Minimum = "0" };
        return Task.CompletedTask;
    });

    public static ApiException Invalid(string name, string given, string expected) =>
        ApiErrors.Invalid(name, $"Invalid '{name}': expected {expected}, but got '{(given.Length <= MaxShown ? given : given[..MaxShown] + "...")}'.");
}
