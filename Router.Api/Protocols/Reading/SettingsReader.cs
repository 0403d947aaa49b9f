using System.Text;
using System.Text.Json;
using Mesh.Accounts.Users;
using Mesh.Chat.Text;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Labels;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Steps;
using Mesh.Ensemble;
using Mesh.Platform.Keys;
using Mesh.Pools;
using Mesh.Pools.Queueing;
using Mesh.Sampling;
using Mesh.Serving.Requests;
using Mesh.Store.Settings;
using Microsoft.Extensions.Options;
using Router.Api.Http;
using Router.Api.Http.Security;

namespace Router.Api.Protocols.Reading;

/// <summary>Reads <see cref="CompletionSettings"/> from a request's body.</summary>
internal sealed class SettingsReader(ModelDirectory models, IOptions<RouterOptions> limits, ModelAccess? access)
{
    private const int MaxStops = 1024, MaxStopLength = 1024, MaxStopTokens = 256, MaxListed = 20, MaxUser = 4096;
    private const int MaxHold = 256;   // for so many tokens the answers of the experts are kept

    public static SettingsReader For(HttpContext context) => new(
        context.RequestServices.GetRequiredService<ModelDirectory>(), context.RequestServices.GetRequiredService<IOptions<RouterOptions>>(),
        ModelAccess.Of(context));

    /// <summary>Lets a handler take it as a parameter.</summary>
    public static ValueTask<SettingsReader?> BindAsync(HttpContext context) => new(For(context));

    /// <summary>What chat and text completions share.</summary>
    /// <param name="also">See <see cref="RequestFields.Check"/>.</param>
    public CompletionSettings Read(in JsonFields body, int leastTokens = 1, params ReadOnlySpan<string> also)
    {
        var settings = ReadCommon(body);
        RefuseWhatWouldBeMissed(body);
        RequestFields.Check(body, also);
        var choices = (int)(Field.In(body, "n", "n_cmpl").Integer(1, limits.Value.MaxChoices) ?? 1);
        var (stop, most) = (Field.In(body, "stop"), Field.In(body, "max_tokens", "n_predict", "max_new_tokens", "num_predict"));
        return WithLineLimits(body, settings) with
        {
            IncludeUsage = body.Object("stream_options")?.Flag("include_usage") ?? false,
            ShowsProgress = ReadProgress(body),
            Events = body.Object("mesh")?.Flag("events") ?? false,
            Choices = choices,
            Candidates = choices,
            Stops = ReadStops(stop.Owner, stop.Name),
            KeepsStop = body.Flag("include_stop_str_in_output"),
            StopTokens = ReadStopTokens(body),
            ShowsControlTokens = !body.Flag("skip_special_tokens", otherwise: true),
            MaxTokens = ReadMaxTokens(body, "max_completion_tokens") ?? ReadMaxTokens(most.Owner, most.Name, leastTokens),
            LeastTokens = body.Flag("ignore_eos") ? int.MaxValue : (int)(Field.In(body, "min_tokens", "min_new_tokens").Integer(0, limits.Value.MaxTokens) ?? 0),
            Probabilities = ReadListed(body, "n_probs") is > 0 and var listed ? listed : null,
        };
    }

    /// <summary>
    /// Adds the fields of chat that say where an answer ends, for an API that has none of its own for them. None is refused:
    /// what cannot be obeyed is warned of. The settings must have their <see cref="CompletionSettings.Form"/>.
    /// </summary>
    public CompletionSettings WithEnding(JsonFields fields, CompletionSettings settings)
    {
        var most = Field.In(fields, "max_tokens", "max_completion_tokens", "n_predict", "max_new_tokens");
        // A form decides itself where the answer ends, and the models of a consensus share no token ids.
        var least = settings.Form is not { Grammar: null, Tools: null } ? 0
            : Switches.Read(fields, "ignore_eos") == true ? int.MaxValue
            : IgnoredFields.Count(new(fields, "min_tokens"), 0, limits.Value.MaxTokens) ?? 0;
        var ids = settings.Samples is not null || models.ConsensusOf(settings.Model) is not null ? []
            : IgnoredFields.Tolerate(new(fields, "stop_token_ids"), field => ReadStopTokens(field.Owner)) ?? [];
        var showsControl = Switches.Read(fields, "skip_special_tokens") == false;
        (string Name, bool IsOn)[] local =
        [
            (least == int.MaxValue ? "ignore_eos" : "min_tokens", least > 0),
            ("stop_token_ids", ids.Length > 0), ("skip_special_tokens", showsControl),
        ];
        return WithLineLimits(fields, settings) with
        {
            MaxTokens = settings.MaxTokens ?? IgnoredFields.Tolerate(most, field => ReadMaxTokens(field.Owner, field.Name)),
            Stops = settings.Stops.Count > 0 ? settings.Stops
                : IgnoredFields.Tolerate(new(fields, "stop"), field => ReadStops(field.Owner, field.Name)) ?? [],
            KeepsStop = Switches.Read(fields, "include_stop_str_in_output") ?? false,
            LeastTokens = least,
            StopTokens = ids,
            ShowsControlTokens = showsControl,
            NotForServers = [.. settings.NotForServers, .. local.Where(one => one.IsOn).Select(one => fields.Path(one.Name))],
        };
    }

    /// <summary>Whether a conversation that does not fit loses its oldest turns, as Ollama's and OpenAI's clients ask for that.</summary>
    public static bool ReadTruncates(in JsonFields body) => Switches.Read(body, "truncate")
        ?? IgnoredFields.Tolerate(new(body, "truncation"), field => field.Owner.OneOf(field.Name, ("auto", true), ("disabled", false))) ?? false;

    /// <summary>The request with <see cref="AnswerInput.Text.KeptStart"/>, if it is of raw prompts and sets <c>truncate</c>.</summary>
    public static AnswerRequest WithTruncation(in JsonFields body, AnswerRequest request)
    {
        // An echo must have the whole prompt.
        if (request is not { Input: AnswerInput.Text text, Settings.Echo: false } || Switches.Read(body, "truncate") != true)
            return request;
        var kept = IgnoredFields.Count(Field.In(body, "n_keep", "num_keep"), -1) ?? 0;
        return request with
        {
            Input = text with { KeptStart = kept < 0 ? int.MaxValue : kept },
            Settings = request.Settings with { NotForServers = [.. request.Settings.NotForServers, "truncate"] },
        };
    }

    /// <summary>What every API's request may say: the model, whether to stream, how to sample, and <c>mesh</c>.</summary>
    public CompletionSettings ReadCommon(in JsonFields body) => ReadCommon(body, ReadModel(body), SamplingReader.Read(body, limits.Value.MinP));

    /// <summary>The same, for an API that has its own rules for the model and for sampling.</summary>
    public static CompletionSettings ReadCommon(in JsonFields body, string model, SamplingOptions sampling)
    {
        var mesh = body.Object("mesh");
        return new()
        {
            Model = model,
            KeepAlive = ReadKeepAlive(body),
            Stream = body.Flag("stream"),
            Sampling = sampling,
            SkipsMemory = mesh?.Flag("memory", otherwise: true) == false,
            Caching = ReadCaching(body),
            CacheSalt = body.TryGet("cache_salt", out var salt) && salt.ValueKind != JsonValueKind.Null ? salt.GetRawText() : null,
            Trace = mesh?.Flag("trace") ?? false,
            Kind = mesh is { } kind ? ReadKind(kind) : RequestKind.User,
            Tier = ReadTier(body),
            SpareOnly = mesh?.Flag("spare_only") ?? false,
            Samples = (int?)mesh?.Integer("consensus", 1, ConsensusSpec.MaxMembers),
            Race = (int?)mesh?.Integer("race", 1, RaceReport.MaxSamples),
            Escalate = mesh?.Text("escalate", 256),
            Receipt = mesh?.Flag("receipt") ?? false,
            Labels = mesh is { } labels ? LabelFields.Read(labels) : new(),
            Hold = (int)(mesh?.Integer("hold", 0, MaxHold) ?? 0),
            Ensemble = mesh is { } overrides ? ReadEnsemble(overrides) : null,
            User = body.Text("user", MaxUser),
        };
    }

    /// <summary>The model's name; the mixture's where the request has none.</summary>
    /// <exception cref="ApiException">No model has that name. That is told before the faults of the fields that are read later.</exception>
    public string ReadModel(in JsonFields body)
    {
        var model = body.HasSome("model") ? body.RequiredText("model", 256) : ModelDirectory.Mixture;
        _ = access?.Check(model) ?? models.Find(model);
        return model;
    }

    /// <summary>No value in this field is refused.</summary>
    public static bool ReadProgress(in JsonFields body) => Switches.Read(body, "return_progress") ?? false;

    /// <summary>Of a request that embeds or ranks.</summary>
    public static ModelNeeds ReadNeeds(ModelUse use, in JsonFields body, HttpRequest request) =>
        ReadNeeds(use, body, RequesterOf(request.HttpContext, ReadTier(body)), OwnMachines.AreDemanded(request));

    /// <param name="ownMachines">A header demands them.</param>
    public static ModelNeeds ReadNeeds(ModelUse use, in JsonFields body, Requester requester, bool ownMachines) =>
        new(use, KeepAlive: ReadKeepAlive(body)) { OwnMachines = OwnMachines.AreDemanded(body) | ownMachines, Requester = requester };

    /// <summary>For a lease that the route takes itself.</summary>
    public static Requester RequesterOf(HttpContext context, ServiceTier tier = default) => new(Caller.Of(context).Id, tier == ServiceTier.Flex);

    private static RequestKind ReadKind(in JsonFields mesh) => (mesh.Flag("read_ahead"), mesh.Flag("background") || mesh.Flag("spare_only")) switch
    {
        (true, true) => throw ApiErrors.Invalid(mesh.Path("read_ahead"),
            $"Invalid '{mesh.Path("read_ahead")}': background work shares no prompt with a question. Leave out 'background' and 'spare_only'."),
        (true, false) => RequestKind.ReadAhead,
        (false, true) => RequestKind.Background,
        _ => RequestKind.User,
    };

    /// <summary>See <see cref="ModelNeeds.KeepAlive"/>. A value that is not a valid time is ignored, as it is by the APIs that have no such field.</summary>
    private static TimeSpan? ReadKeepAlive(in JsonFields body) =>
        body.Peek("keep_alive", out var value) && KeepAliveTime.Read(value) is { } time && body.TryGet("keep_alive", out _) ? time : null;

    /// <summary>No value is refused. Any but <c>flex</c> stays unread, so that a tier which does not exist here is warned of.</summary>
    private static ServiceTier ReadTier(in JsonFields body) => !body.Peek("service_tier", out var tier) || tier.ValueKind != JsonValueKind.String ? ServiceTier.None
        : tier.ValueEquals("flex") && body.TryGet("service_tier", out _) ? ServiceTier.Flex
        : ServiceTier.Default;

    private static CompletionSettings WithLineLimits(in JsonFields body, CompletionSettings settings) => settings with
    {
        MinIndent = IgnoredFields.Count(Field.In(body, "n_indent"), 0) ?? 0,
        MaxTime = IgnoredFields.Count(Field.In(body, "t_max_predict_ms"), 0) is > 0 and var most ? TimeSpan.FromMilliseconds(most) : null,
    };

    private static int[] ReadStopTokens(in JsonFields body) =>
        body.Array("stop_token_ids", MaxStopTokens) is { } ids ? TokenIds.Read(ids, "stop_token_ids", int.MaxValue) : [];

    /// <summary>Other values are ignored. OpenAI's clients have had both spellings.</summary>
    private static PromptCaching ReadCaching(in JsonFields body) =>
        Switches.Read(body, "cache_prompt") == false ? PromptCaching.Off
        : Switches.Read(body, "store") == false ? PromptCaching.InMemory
        : body.TryGet("prompt_cache_retention", out var kept) && kept.ValueKind == JsonValueKind.String
            && (kept.ValueEquals("in_memory") || kept.ValueEquals("in-memory")) ? PromptCaching.InMemory
        : PromptCaching.Saved;

    /// <summary>The most tokens of an answer, under the name its API has for it. A negative or greater number is as many as there is room for.</summary>
    public int? ReadMaxTokens(in JsonFields body, string name, int least = 1) =>
        new Field(body, name).Nearest(-1, limits.Value.MaxTokens) is not { } most ? null : most < 0 ? limits.Value.MaxTokens : Math.Max((int)most, least);

    /// <summary>How many of the most probable tokens to list with each token. A request for more gets as many as the token loop lists.</summary>
    public static int? ReadListed(in JsonFields body, string name) => (int?)new Field(body, name).Nearest(0, MaxListed);

    /// <summary><c>logprobs</c> of a text completion: a count, or a flag as in chat. Null lists none.</summary>
    public static int? ReadLogProbabilities(in JsonFields body) => body.TryGet("logprobs", out var value) && value.ValueKind is JsonValueKind.True or JsonValueKind.False
        ? body.Flag("logprobs") ? ReadListed(body, "top_logprobs") ?? 0 : null
        : ReadListed(body, "logprobs");

    /// <summary>Fields that a client must not believe to have had an effect; those that only describe the request are read past.</summary>
    private static void RefuseWhatWouldBeMissed(in JsonFields body)
    {
        // A function_call that is a word, such as "auto", asks for nothing without functions.
        var old = body.HasSome("functions") ? "functions" : body.Peek("function_call", out var call) && call.ValueKind != JsonValueKind.String ? "function_call" : null;
        if (old is not null)
            throw ApiErrors.Unsupported(old, $"Unsupported parameter: '{old}' is deprecated. Use 'tools' and 'tool_choice' instead.");
        if (body.Has("audio") || body.Array("modalities", 8)?.EnumerateArray().Any(m => JsonFields.TextOf(m, "modalities") != "text") == true)
            throw ApiErrors.Unsupported("modalities", "Unsupported value: 'modalities' supports only 'text'.");
    }

    /// <summary>A string or an array of them, as UTF-8. Clients send an empty string or null for a field that their user left blank.</summary>
    public static IReadOnlyList<byte[]> ReadStops(in JsonFields body, string name)
    {
        if (!body.HasSome(name) || !body.TryGet(name, out var value))
            return [];
        var path = body.Path(name);
        if (value.ValueKind == JsonValueKind.String)
            return [ReadStop(value, path)];
        if (value.ValueKind != JsonValueKind.Array)
            throw ApiErrors.WrongType(path, "a string or an array of strings", JsonFields.Kind(value));
        return [.. body.Array(name, MaxStops)!.Value.EnumerateArray().Select((element, i) => ReadStop(element, $"{path}[{i}]")).Where(stop => stop.Length > 0)];
    }

    private static byte[] ReadStop(JsonElement element, string path)
    {
        var text = element.ValueKind == JsonValueKind.Null ? "" : JsonFields.TextOf(element, path);
        return text.Length <= MaxStopLength
            ? Encoding.UTF8.GetBytes(text)
            : throw ApiErrors.Invalid(path, $"Invalid '{path}': expected at most {MaxStopLength} characters, but got {text.Length} instead.");
    }

    /// <summary>The settings that the request names instead of the mesh's.</summary>
    public static EnsembleOverrides ReadEnsemble(in JsonFields mesh)
    {
        var gate = ReadGate(mesh);
        var settings = gate is null ? new EnsembleSettings() : new() { ["gate"] = GateKind.Learned };
        foreach (var setting in EnsembleSetting.All)
            if (setting.Scope != SettingScope.Router && ReadSetting(mesh, setting) is { } value)
                settings = settings.With(new() { [setting.Name] = value });
        return new()
        {
            Settings = settings,
            Experts = ReadExperts(mesh),
            OwnMachines = mesh.Flag(OwnMachines.Field),
            GateHash = gate,
            SkipsLearning = !mesh.Flag("learning", otherwise: true),
        };
    }

    private static object? ReadSetting(in JsonFields mesh, EnsembleSetting setting) => setting.Kind switch
    {
        SettingKind.Integer => (int?)mesh.Integer(setting.Name, (long)setting.Least, (long)setting.Most),
        SettingKind.Number => mesh.Number(setting.Name, setting.Least, setting.Most),
        SettingKind.Name => mesh.Name(setting.Name, [.. setting.Choices]),
        _ => mesh.Has(setting.Name) ? mesh.Flag(setting.Name) : null,
    };

    private static string? ReadGate(in JsonFields mesh)
    {
        if (mesh.Text("gate_hash", 64) is not { } hash)
            return null;
        if (!ValueHash.IsHash(hash))
            throw ApiErrors.Invalid(mesh.Path("gate_hash"),
                $"Invalid '{mesh.Path("gate_hash")}': expected the SHA-256 of a gate file stored in governance, as 64 lowercase hex digits.");
        return mesh.Text("gate") is null or "learned" ? hash : throw ApiErrors.Invalid(mesh.Path("gate"),
            $"Invalid '{mesh.Path("gate")}': a trained gate, '{mesh.Path("gate_hash")}', can only be used with 'learned'.");
    }

    private static List<string>? ReadExperts(JsonFields mesh) =>
        mesh.Array("experts", EnsembleOptions.MaxK, minimum: 1)?.EnumerateArray().Select((name, i) => JsonFields.TextOf(name, mesh.Path($"experts[{i}]"))).ToList();
}
