using System.Collections.Frozen;
using System.Text.Json;
using Mesh.Contracts.Requests;
using Router.Api.Http;
using Router.Api.Http.Json;

namespace Router.Api.Protocols.Reading;

/// <summary>Finds the fields of a request that no reader has read, for the <see cref="WarningHeader"/>. So no list of them can go stale.</summary>
internal static class IgnoredFields
{
    /// <summary>The objects whose fields are settings too.</summary>
    private static readonly string[] Groups = ["options", "stream_options", "reasoning", "thinking", "text", "output_config", "mesh"];

    /// <summary>They only tune what another field turns on. Unread, they change nothing.</summary>
    private static readonly FrozenSet<string> Tuners =
    [
        "mirostat_tau", "mirostat_eta", "xtc_threshold", "dynatemp_exponent", "dry_base", "dry_allowed_length", "dry_penalty_last_n",
        "dry_sequence_breakers", "adaptive_decay", "truncation_side", "truncation_direction",
    ];

    /// <summary>The values that ask for what is done anyway. For every other field, these are false and 0.</summary>
    private static readonly FrozenDictionary<string, string[]> Neutral = new (string Names, string[] Values)[]
    {
        ("n n_cmpl best_of length_penalty tfs_z top_p typical_p repeat_penalty repetition_penalty", ["1"]),
        ("min_keep", ["0", "1"]),
        ("id_slot slot_id seed num_gpu num_predict n_predict max_tokens", ["-1"]),
        ("top_k top_n_sigma adaptive_target t_max_prompt_ms t_max_predict_ms", ["-1", "0"]),
        ("reasoning_budget reasoning_budget_tokens thinking_budget_tokens thinking_token_budget", ["-1"]),
        ("temperature keep_alive", []),
        ("skip_special_tokens spaces_between_special_tokens add_special_tokens add_generation_prompt detokenize normalize", ["true"]),
        ("parallel_tool_calls parse_tool_calls include_reasoning include_usage penalize_nl penalize_newline use_mmap", ["true"]),
        ("service_tier", ["auto", "default"]),
        ("tool_choice", ["auto"]),
        ("function_call", ["auto", "none"]),
        ("reasoning_format", ["auto", "deepseek", "parsed"]),
        ("verbosity", ["medium"]),
        ("summary", ["none"]),
        ("truncation", ["disabled", "false"]),
        ("encoding_format", ["float"]),
    }.SelectMany(row => row.Names.Split(' ').Select(name => KeyValuePair.Create(name, row.Values))).ToFrozenDictionary();

    /// <inheritdoc cref="RequestBody.ReadAsync{T}"/>
    public static Task<T> ReadAsync<T>(HttpContext context, Func<JsonFields, T> read, bool ignoresCase = false) =>
        RequestBody.ReadAsync(context, given =>
        {
            var body = given with { Use = new(), IgnoresCase = ignoresCase };
            var result = read(body);
            Warn(context, body);
            return result;
        });

    /// <summary>The body of a request that is read in several steps. <see cref="Warn"/> comes after the last.</summary>
    public static JsonFields Watch(JsonDocument document) => new(document.RootElement) { Use = new() };

    public static void Warn(HttpContext context, in JsonFields body) => Warn(context.Response.Headers, body);

    public static void Warn(IHeaderDictionary headers, in JsonFields body) =>
        WarningHeader.Add(headers, Unread(body, Groups).Concat(body.Use!.Ignored));

    /// <summary>For a field whose wrong values are not refused: released clients send them and get an answer. They are warned of.</summary>
    public static T? Tolerate<T>(Field field, Func<Field, T> read)
    {
        try
        {
            return read(field);
        }
        catch (ApiException)
        {
            if (field.Owner.HasSome(field.Name))
                field.Owner.Ignore(field.Name);
            return default;
        }
    }

    /// <summary>A number within the bounds, as <see cref="Tolerate"/> reads it.</summary>
    public static int? Count(Field field, int minimum, int maximum = int.MaxValue) => (int?)Tolerate(field, one => one.Nearest(minimum, maximum));

    private static IEnumerable<string> Unread(JsonFields fields, string[] groups)
    {
        foreach (var (sent, value) in FieldsOf(fields))
        {
            var name = fields.IgnoresCase ? sent.ToLowerInvariant() : sent;
            if (!fields.Use!.Read.Contains(fields.Path(name)))
            {
                if (!IsNeutral(name, value))
                    yield return fields.Path(sent);
            }
            else if (value.ValueKind == JsonValueKind.Object && groups.Contains(name))
                foreach (var inner in Unread(fields.Within(value, name) with { Use = fields.Use }, []))
                    yield return inner;
        }
    }

    private static bool IsNeutral(string name, JsonElement value) => Tuners.Contains(name) || (name == "lora" && RequestFields.HasNoScale(value))
        || RequestFields.IsOff(value, Neutral.GetValueOrDefault(name) ?? ["false", "0"]);

    /// <summary>None where a name is no valid Unicode: a warning must not refuse the request.</summary>
    private static IReadOnlyList<(string Name, JsonElement Value)> FieldsOf(in JsonFields fields)
    {
        try
        {
            return fields.Fields();
        }
        catch (ApiException)
        {
            return [];
        }
    }
}
