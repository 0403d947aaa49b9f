using Microsoft.Extensions.Options;
using Microsoft.SemanticKernel;
using SelfPrompt.Agent.Client;
using SelfPrompt.Agent.Findings;
using SelfPrompt.Agent.Policy;
using SelfPrompt.Agent.Settings;

namespace SelfPrompt.Agent.Proposing;

/// <summary>Makes the kernel of one step: a model, the tools it may be offered, and the policy before them.</summary>
internal interface IModelKernels
{
    bool UsesTools { get; }

    /// <summary>Whether it words a reason; else it takes one of a few.</summary>
    bool Writes { get; }

    Kernel Make(IReadOnlyList<Finding> findings, ToolGate gate);
}

/// <summary>The model behind an OpenAI-compatible endpoint: the mesh itself, or another.</summary>
internal sealed class ModelKernels(IOptions<SelfPromptOptions> options, IHttpClientFactory clients, AgentKeys keys, MeshClient mesh) : IModelKernels
{
    public const string Own = "model-mesh", Other = "model-other";

    public bool UsesTools => options.Value.UsesTools;

    public bool Writes => options.Value.Writes ?? options.Value.Endpoint.Length > 0;

    public Kernel Make(IReadOnlyList<Finding> findings, ToolGate gate) =>
        Make(options.Value.Model, UsesTools ? MeshTools.Plugin(findings, gate, mesh) : null, gate, MeshClient.LongPatience);

    /// <param name="timeout">Of one answer of the model.</param>
    public Kernel Make(string model, KernelPlugin? tools, ToolGate gate, TimeSpan timeout)
    {
        var isOwn = options.Value.Endpoint.Length == 0;
        var endpoint = isOwn ? new Uri(new Uri(options.Value.Router), "/v1") : new Uri(options.Value.Endpoint);
        var key = isOwn ? keys.ApiKey : options.Value.ApiKey;
        var client = clients.CreateClient(isOwn ? Own : Other);
        client.Timeout = timeout;
        var builder = Kernel.CreateBuilder();
        builder.AddOpenAIChatCompletion(model, endpoint, key is { Length: > 0 } ? key : "none", httpClient: client);
        var kernel = builder.Build();
        if (tools is not null)
            kernel.Plugins.Add(tools);
        var policy = new PolicyFilter(gate);
        kernel.FunctionInvocationFilters.Add(policy);
        kernel.AutoFunctionInvocationFilters.Add(policy);
        return kernel;
    }
}
