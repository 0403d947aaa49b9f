using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Mesh.Hosting.Services;

/// <summary>What the service runs, in every system's format.</summary>
/// <param name="Folder">The working folder.</param>
/// <param name="Secrets">Variables that only the owner may read.</param>
public sealed partial record ServicePlan(string Program, string[] Arguments, string Folder, SortedDictionary<string, string> Variables, SortedDictionary<string, string> Secrets)
{
    public const string Hidden = "(hidden)";

    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        WriteIndented = true,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };

    /// <summary>Takes over those of the variables that affect the mesh.</summary>
    /// <param name="secrets">Settings that were given as arguments, which other users could read. They replace variables.</param>
    public static ServicePlan Of(
        string program, string[] arguments, string folder, IEnumerable<(string Name, string Value)> variables, IEnumerable<(string Name, string Value)> secrets)
    {
        var plan = new ServicePlan(program, arguments, folder, new(StringComparer.Ordinal), new(StringComparer.Ordinal));
        plan.Variables["MESH_SERVICE"] = "1";   // AppHost then keeps its login link out of the log
        foreach (var (name, value) in secrets)
            plan.Secrets[name] = value;
        var replaced = plan.Secrets.Keys.ToHashSet(StringComparer.OrdinalIgnoreCase);
        foreach (var (name, value) in variables.Where(variable => Kept().IsMatch(variable.Name) && !replaced.Contains(variable.Name)))
            (IsSecret(name, value) ? plan.Secrets : plan.Variables)[name] = value;
        return plan;
    }

    public static bool IsSecret(string name, string value) => SecretName().IsMatch(name) || Platform.Keys.Secrets.AreIn(value) || Credentials().IsMatch(value);

    /// <exception cref="InvalidDataException">The file is damaged.</exception>
    public static ServicePlan Read(string file)
    {
        try
        {
            return JsonSerializer.Deserialize<ServicePlan>(File.ReadAllBytes(file), Json) ?? throw new JsonException();
        }
        catch (JsonException)
        {
            throw new InvalidDataException($"{file} is damaged. Run `mesh service install` again.");
        }
    }

    public string ToJson() => JsonSerializer.Serialize(this, Json) + "\n";

    /// <summary>For printing.</summary>
    public ServicePlan WithoutSecrets() => this with { Secrets = new(Secrets.ToDictionary(secret => secret.Key, _ => Hidden), StringComparer.Ordinal) };

    [GeneratedRegex(@"^((Mesh|Logging)__|(MESH_LLAMA|MESH_KEY|HF|HUGGING_?FACE|GGML|CUDA|VK|OMP|OTEL|ASPIRE|SSL_CERT)_|DOTNET_ROOT)|^((HTTPS?|ALL|NO)_PROXY"
        + @"|MeshGpu|PATH|HOME|LD_LIBRARY_PATH|CONDA_PREFIX|VIRTUAL_ENV|XDG_CACHE_HOME|OLLAMA_MODELS|DAPRD|ASPNETCORE_URLS|AllowedHosts|npm_config_registry)\z",
        RegexOptions.IgnoreCase)]
    private static partial Regex Kept();

    [GeneratedRegex(@"^MESH_KEY_|^Mesh(__|:)Notify(__|:)(?!PublicUrl)|^Mesh(__|:)Tools.*Headers|(key|token|secret|password|connectionstring|headers)\z", RegexOptions.IgnoreCase)]
    private static partial Regex SecretName();

    /// <summary>An address with a user or a signature in it, a proxy's <c>user:password@host</c>, or a token of Hugging Face.</summary>
    [GeneratedRegex(@"://[^/\s]*@|^(?!hf:|ollama:|lmstudio:)[^/\\:@\s]+:[^/\\\s]*@|[?&][\w-]*(token|key|sig|signature)=|\bhf_[A-Za-z0-9]{30,}", RegexOptions.IgnoreCase)]
    private static partial Regex Credentials();
}
