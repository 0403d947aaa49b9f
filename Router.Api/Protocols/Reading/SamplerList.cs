using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Sampling;

namespace Router.Api.Protocols.Reading;

/// <summary>llama-server's <c>samplers</c>, as names or letters. Those that it leaves out are off. The order of the others is fixed here.</summary>
internal static class SamplerList
{
    private const string Name = "samplers";

    /// <summary>In llama-server's default order, each with its letter and the field that sets it. The last is not done here.</summary>
    private static readonly (string Name, char Letter, string Field)[] All =
    [
        ("penalties", 'e', "repeat_penalty"), ("dry", 'd', "dry_multiplier"), ("top_n_sigma", 's', ""), ("top_k", 'k', "top_k"),
        ("typ_p", 'y', "typical_p"), ("top_p", 'p', "top_p"), ("min_p", 'm', "min_p"), ("xtc", 'x', "xtc_probability"),
        ("temperature", 't', "temperature"), ("infill", 'i', ""),
    ];

    /// <summary>Whether they come in the default order, and none is left out that the request sets.</summary>
    public static bool IsDefaultOrder(JsonFields body, JsonElement value)
    {
        var places = PlacesOf(value);
        return IsKept(places) && All.Index().All(s => places.Contains(s.Index) || !IsSet(s.Item.Field));

        bool IsSet(string name) =>
            body.Peek(name, out var given) && !RequestFields.IsOff(given, name is "dry_multiplier" or "xtc_probability" ? ["0"] : []);
    }

    /// <summary>Turns off what the request's list leaves out, also where the model has a default for it.</summary>
    public static SamplingOptions Apply(in JsonFields body, SamplingOptions sampling)
    {
        if (IgnoredFields.Tolerate(new(body, Name), field => field.Owner.TryGet(Name, out var value) ? PlacesOf(value) : null)
            is not { Length: > 0 } places)
            return sampling;
        if (!IsKept(places))
            body.Ignore(Name);
        // An unknown name may mean any of them, and Mirostat replaces the whole list.
        return places.Contains(-1) || sampling.Mirostat is not null ? sampling
            : All.Where((_, i) => !places.Contains(i)).Aggregate(sampling, (rest, sampler) => Without(rest, sampler.Name));
    }

    private static bool IsKept(int[] places) =>
        places.Zip(places.Prepend(-1)).All(pair => pair.First > pair.Second) && !places.Contains(All.Length - 1);

    /// <summary>-1 for what is unknown.</summary>
    private static int[] PlacesOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.String => [.. JsonFields.TextOf(value, Name).Select(letter => Array.FindIndex(All, s => s.Letter == letter))],
        JsonValueKind.Array => [.. value.EnumerateArray().Select(name => JsonFields.TextOf(name, Name).Replace("typical_p", "typ_p"))
            .Select(name => Array.FindIndex(All, s => s.Name == name))],
        _ => [-1],
    };

    private static SamplingOptions Without(SamplingOptions all, string sampler) => sampler switch
    {
        "penalties" => all with
        {
            RepetitionPenalty = 1,
            PresencePenalty = 0,
            FrequencyPenalty = 0,
            Unset = all.Unset & ~(SamplingFields.RepetitionPenalty | SamplingFields.PresencePenalty | SamplingFields.FrequencyPenalty),
        },
        "dry" => all with { Dry = null },
        "top_k" => all with { TopK = 0, Unset = all.Unset & ~SamplingFields.TopK },
        "typ_p" => all with { TypicalP = 1, Unset = all.Unset & ~SamplingFields.TypicalP },
        "top_p" => all with { TopP = 1, Unset = all.Unset & ~SamplingFields.TopP },
        "min_p" => all with { MinP = 0, Unset = all.Unset & ~SamplingFields.MinP },
        "xtc" => all with { Xtc = null },
        // Whoever sets a temperature of 0 wants the same answer each time.
        "temperature" when all.Temperature > 0 =>
            all with { Temperature = 1, DynamicTemperature = null, Unset = all.Unset & ~SamplingFields.Temperature },
        _ => all,
    };
}
