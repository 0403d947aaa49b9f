using System.CommandLine;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.Governance;
using Mesh.Governance.Operations;
using Mesh.Platform.Catalog;
using Mesh.Platform.Files;
using Mesh.Tool.Client;
using Mesh.Tool.Pulling;

namespace Mesh.Tool.Models;

/// <summary><c>mesh create</c>. The router drafts the model, so a proposal gets the same one.</summary>
internal sealed class CreateVerb(Terminal terminal)
{
    private static readonly TimeSpan UploadTimeout = TimeSpan.FromMinutes(30), HeaderTimeout = TimeSpan.FromMinutes(2);

    private readonly Argument<string> _name = new("name") { Description = "Name of the new model." };
    private readonly Option<string> _file = new("--file", "-f") { Description = "The Modelfile.", DefaultValueFactory = _ => "Modelfile" };

    public Command Create()
    {
        var verb = new Verb("create", "Make a model from another, with a system prompt, parameters or an adapter.",
            "mesh create pirate -f Modelfile")
        { _name, _file };
        var mesh = new MeshOptions(verb, terminal, hasJson: false);
        verb.Does(terminal, (arguments, cancellationToken) => HubErrors.ReportAsync(async () =>
        {
            var (file, parent, adapters) = Read(arguments);
            var access = new MeshAccess(mesh, arguments, terminal);
            using var models = await access.OpenOrStartAsync(parent, cancellationToken);
            var ready = await ReadyModel.GetAsync(access, models, parent, terminal, cancellationToken);
            await ready.WaitUntilKeptAsync(terminal, cancellationToken);
            await models.WaitForLeaseAsync(cancellationToken);
            // The new model needs these weights after a restart too.
            if (parent.Files is not null && await models.FindAsync(parent, cancellationToken) is { } expert)
                await new ModelPull(models, terminal).KeepAsync(expert, parent, cancellationToken);
            await DraftAsync(models.Router, file.Body, ready.Name, adapters, cancellationToken);
            file.Body["dry_run"] = false;
            await models.Router.PostAsync("api/create", file.Body.ToJsonString(), cancellationToken, HeaderTimeout);
            var name = arguments.GetValue(_name);
            terminal.Print(Plain.Of($"Created {name} from {ready.Name}. To try it: mesh run {name}"));
            return ExitCode.Ok;
        }));
        return verb;
    }

    /// <summary>Gives a proposal's command the same arguments.</summary>
    /// <returns>What makes its operation of them.</returns>
    public Func<ParseResult, GovernanceClient, CancellationToken, Task<Operation>> AttachDraft(Verb verb)
    {
        verb.Add(_name);
        verb.Add(_file);
        return (arguments, router, cancellationToken) =>
        {
            var (file, parent, adapters) = Read(arguments);
            var from = parent.Files is { } files ? files.GivenName ?? Path.GetFileName(files.ModelPath) : parent.Word;
            return DraftAsync(router, file.Body, from, adapters, cancellationToken);
        };
    }

    /// <summary>Paths in a Modelfile begin at its folder.</summary>
    private (Modelfile File, GivenModel Parent, string[] Adapters) Read(ParseResult arguments)
    {
        var path = Path.GetFullPath(arguments.GetValue(_file)!);
        try
        {
            var file = Modelfile.Parse(TextFile.Read(path));
            file.Body["model"] = arguments.GetValue(_name);
            var adapters = file.Adapters.Select(Beside).ToArray();
            if (Array.Find(adapters, adapter => !File.Exists(adapter) || !ModelFiles.IsAdapter(adapter)) is { } wrong)
                throw new FormatException($"Its ADAPTER '{wrong}' does not exist, or is not a LoRA adapter in the GGUF format.");
            var isFile = File.Exists(Beside(file.From)) || file.From is ['.' or '~', ..];
            return (file, GivenModel.Read(isFile ? Beside(file.From) : file.From, terminal.Variable), adapters);
        }
        catch (Exception fault) when (fault is FormatException or IOException or InvalidDataException or UnauthorizedAccessException)
        {
            throw ToolException.Usage(File.Exists(path) ? $"'{path}' cannot be used. {fault.Message}"
                : $"The Modelfile '{path}' does not exist. Name it with -f FILE.");
        }

        string Beside(string written) => written is ['~', '/' or '\\', .. var rest]
            ? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), rest)
            : Path.GetFullPath(written, Path.GetDirectoryName(path)!);
    }

    /// <summary>Uploads the adapters, completes the body, and says what of it does not apply.</summary>
    private async Task<Operation> DraftAsync(
        GovernanceClient router, JsonObject body, string from, string[] adapters, CancellationToken cancellationToken)
    {
        var digests = new JsonObject();
        foreach (var adapter in adapters)
        {
            await using var file = File.OpenRead(adapter);
            var digest = $"sha256:{Convert.ToHexStringLower(await SHA256.HashDataAsync(file, cancellationToken))}";
            await router.PostAsync($"api/blobs/{digest}", () => new StreamContent(File.OpenRead(adapter)), UploadTimeout, cancellationToken);
            digests[digest] = digest;
        }
        (body["from"], body["adapters"], body["stream"], body["dry_run"]) = (from, digests, false, true);
        var draft = await router.PostAsync("api/create", body.ToJsonString(), cancellationToken, HeaderTimeout);
        if (draft.TryGetProperty("status", out var notes) && notes.ValueKind == JsonValueKind.String)
            terminal.Say($"{notes.GetString()}");
        return router.Read(draft.GetProperty("operation"), GovernanceJson.Default.Operation);
    }
}
