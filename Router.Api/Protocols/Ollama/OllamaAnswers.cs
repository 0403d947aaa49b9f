using Mesh.Accounts.Users;
using Mesh.Chat;
using Mesh.Contracts.Requests;
using Mesh.Features.Embeddings;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Mesh.Pools.Metering;
using Mesh.Serving.Requests;
using Mesh.Store.Settings;
using Microsoft.Extensions.Options;
using Router.Api.Http;
using Router.Api.Http.Json;
using Router.Api.Http.Origin;
using Router.Api.Protocols.Reading;
using Router.Api.Protocols.Writing;

namespace Router.Api.Protocols.Ollama;

/// <summary><c>POST /api/chat</c> and <c>/api/generate</c>. Without messages or a prompt they load the model, or unload it if <c>keep_alive</c> is 0.</summary>
internal sealed class OllamaAnswers(
    Responder responder, ModelCalls calls, ModelDirectory models, IPoolRules rules, IOptions<RouterOptions> limits, TimeProvider time)
{
    public Task ChatAsync(HttpContext context) => AnswerAsync(context, isChat: true);

    public Task GenerateAsync(HttpContext context) => AnswerAsync(context, isChat: false);

    private async Task AnswerAsync(HttpContext context, bool isChat)
    {
        var began = time.GetTimestamp();
        var reader = SettingsReader.For(context);
        var (settings, request, model, thinks) = await IgnoredFields.ReadAsync(context, body => Read(body, reader, isChat), ignoresCase: true);
        var format = new OllamaFormat(settings, isChat, hasContext: !isChat && request?.Input is not AnswerInput.Text, began, time);
        if (request is not null)
        {
            await responder.AnswerAsync(context, request, format, asked => RequireAllAsync(asked.Meter, asked.Cancellation));
            return;
        }
        if (settings.Kind == RequestKind.ReadAhead)
            throw ApiErrors.Invalid(CompletionSettings.ReadAheadField, $"Invalid '{CompletionSettings.ReadAheadField}': it needs messages or a prompt.");
        ModelAccess.Of(context)?.Check(settings);
        if (settings.KeepAlive == TimeSpan.Zero)
        {
            await calls.UnloadAsync(context.Origin, rules.MaySpeak ? settings.Model : throw ApiErrors.Halted(), context.RequestAborted);
            await context.SendJsonAsync(json => format.WriteEmpty(json, "unload"));
            return;
        }
        var needs = new ModelNeeds(ModelUse.Write, settings.Ensemble?.Experts, KeepAlive: settings.KeepAlive)
        {
            OwnMachines = OwnMachines.AreDemanded(context.Request) || settings.Ensemble is { OwnMachines: true },
            Requester = SettingsReader.RequesterOf(context, settings.Tier),
        };
        await calls.LoadAsync(context.Origin, settings.Model, needs, RequireAllAsync, context.RequestAborted);
        await context.SendJsonAsync(json => format.WriteEmpty(json, "load"));

        async Task RequireAllAsync(IRequestMeter? meter, CancellationToken cancellationToken)
        {
            if (model.Expert?.Model?.EmbeddingsOnly == true)
                throw OllamaErrors.Lacks(settings.Model, isChat ? "chat" : "generate");
            if (thinks)
                await RequireAsync(settings, Capabilities.Thinking, meter, cancellationToken);
            if (request?.Input is AnswerInput.Infill)
                await RequireAsync(settings, Capabilities.Insert, meter, cancellationToken);
        }
    }

    private (CompletionSettings Settings, AnswerRequest? Request, ModelTarget Model, bool Thinks) Read(
        in JsonFields body, SettingsReader reader, bool isChat)
    {
        var (name, model) = OllamaFields.ReadModel(body, models);
        var options = new OllamaOptions(body.Object("options"), limits.Value);
        var (thinks, variables) = OllamaFields.ReadThink(body);
        var settings = SettingsReader.ReadCommon(body, name, options.Sampling) with
        {
            KeepAlive = OllamaFields.ReadKeepAlive(body),
            Stream = body.Flag("stream", otherwise: true),
            MaxTokens = options.MaxTokens,
            Stops = options.Stops,
            Overrides = options.Overrides,
            ContextLength = options.ContextLength,
            LogProbabilities = OllamaFields.ReadLogProbabilities(body),
            Form = AnswerForm.Of(OllamaFields.ReadFormat(body), template: variables),
        };
        if (settings.Trace)
            throw ApiErrors.Unsupported("mesh.trace", "Unsupported value: 'mesh.trace' is for /v1/chat/completions and /v1/completions.");
        if (body.Flag("_debug_render_only"))
            throw ApiErrors.Unsupported("_debug_render_only", "'_debug_render_only' is not supported. POST /apply-template shows the prompt of a conversation.");
        var request = isChat ? OllamaRequest.ReadChat(body, settings) : OllamaRequest.ReadGenerate(body, settings);
        if (body.Object("options") is { } given)
        {
            if (options.ContextLength is not null && model.Expert?.Model?.IsOnServer != true)
                given.Ignore("num_ctx");
            request = request is null ? null : request with { Settings = WithRareOptions(given, reader, request.Settings) };
        }
        return (settings, request is null ? null : SettingsReader.WithTruncation(body, request), model, thinks);
    }

    /// <summary>Those of llama.cpp and of earlier versions of Ollama.</summary>
    private static CompletionSettings WithRareOptions(in JsonFields options, SettingsReader reader, CompletionSettings settings)
    {
        var (sampling, on) = SamplingReader.AddRare(options, settings.Sampling);
        return reader.WithEnding(options, settings with { Sampling = sampling, NotForServers = on });
    }

    private async Task RequireAsync(CompletionSettings settings, string capability, IRequestMeter? meter, CancellationToken cancellationToken)
    {
        var needs = new ModelNeeds(ModelUse.Inspect, settings.Ensemble?.Experts) { Meter = meter };
        using var lease = await models.LeaseAsync(settings.Model, needs, cancellationToken);
        // Not every server tells what its models can do, but each refuses what they cannot.
        if (Capabilities.Of(lease)?.Contains(capability) == false)
            throw OllamaErrors.Lacks(settings.Model, capability);
    }
}
