using System.Text.Json;
using Mesh.Contracts.Requests;

namespace Router.Api.Protocols.Reading;

/// <summary>A setting of a request under the name and in the place where the client put it, so that an error names what was sent.</summary>
internal readonly record struct Field(JsonFields Owner, string Name)
{
    public bool IsGiven => Owner.Has(Name);

    /// <summary>The first of these names that the body has, else the first that Ollama's <c>options</c> has.</summary>
    public static Field In(in JsonFields body, params ReadOnlySpan<string> names)
    {
        foreach (var name in names)
            if (body.Has(name))
                return new(body, name);
        if (Options(body) is { } options)
            foreach (var name in names)
                if (options.Has(name))
                    return new(options, name);
        return new(body, names[0]);
    }

    public static JsonFields? Options(in JsonFields body) => body.Peek("options", out var options) && options.ValueKind == JsonValueKind.Object ? body.Object("options") : null;

    public bool Is(long number) => Owner.TryGet(Name, out var value) && value.ValueKind == JsonValueKind.Number && value.TryGetInt64(out var given) && given == number;

    /// <summary>The number, or the nearest within the bounds: Ollama and llama-server check only its type.</summary>
    public double? Nearest(double minimum, double maximum) =>
        Owner.Number(Name, double.NegativeInfinity, double.PositiveInfinity) is { } number ? Math.Clamp(number, minimum, maximum) : null;

    public long? Integer(long minimum, long maximum) => Owner.Integer(Name, minimum, maximum);
}
