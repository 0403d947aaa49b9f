using System.CommandLine;
using Mesh.Contracts.Experts;
using Mesh.Evaluation.Audits;
using Mesh.Fieldprint.Audits;
using Mesh.Fieldprint.Records;
using Mesh.Governance.Acts;
using Mesh.Governance.Members;
using Mesh.Governance.State;
using Mesh.Ledger.Signing;
using Mesh.Platform.Catalog;
using Mesh.Tool.Client;
using Mesh.Tool.Keys;
using Mesh.Tool.Ledger;

namespace Mesh.Tool.Fieldprint;

/// <summary>
/// <c>mesh fieldprint judge</c>: settles a dispute about an expert that a router found wrong. The recorded session is read once more by the declared model, on the CPU with
/// the plainest kernels and one thread, where rounding is least.
/// </summary>
internal static class JudgeVerb
{
    private const string Kernels = "MESH_LLAMA_CPU";

    public static Verb Create(Terminal terminal)
    {
        var file = new Argument<string>("file") { Description = "Saved session: nodes/ROUTER/breaches/EXPERT.json." };
        var models = Bundled.ModelsOption();
        var limits = new Option<string?>("--limits") { Description = "Output of `calibrate`. Default: built-in limits." };
        var command = new Verb("judge", "Recompute a failed audit. --as records the ruling.",
            "mesh fieldprint judge nodes/router/breaches/code.json --models models --as ada") { file, models, limits };
        var ledger = new LedgerOptions(command, terminal);
        var keys = new MemberKeys(command, ledger.Mesh);
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            using var key = keys.IsNamed(arguments) ? keys.Load(arguments) : null;   // one that cannot be used is told before the model reads
            var (evidence, spec, band) = Read(arguments.GetValue(file)!, arguments.GetValue(models)!, arguments.GetValue(limits));
            if (terminal.Variable(Kernels) is null && KernelNames.Plainest(spec) is { } kernels)
            {
                var (code, output, error) = await KernelProcess.RunAsync(kernels, [.. arguments.Tokens.Select(t => t.Value)], cancellationToken);
                terminal.Print(output.TrimEnd());
                return code is ExitCode.Ok or ExitCode.Unverified ? code : throw new ToolException(code, error.Trim());
            }
            var workers = ledger.Genesis(arguments)?.Configuration.Nodes.Where(n => n.Kind == NodeKind.Worker).Select(n => n.Verifier.As(KeyKind.Note)) ?? [];
            var worker = evidence.SignerAmong(workers)?.Name;
            terminal.Print(worker is not null
                ? $"The worker {worker} signed exactly these answers."
                : "No worker in the genesis signed these answers. Only the router attributes them to the expert.");
            var found = await Judgement.OfAsync(evidence, spec, band, cancellationToken);
            terminal.Print(FormattableString.Invariant(
                $"{found.Outside} of {found.Answers} answers are outside the limits; the worst is at {found.Worst:0.0} times the limit."));
            terminal.Print(found.Verdict switch
            {
                RulingVerdict.Honest => "Ruling: it answered as the declared model does.",
                RulingVerdict.Breach => "Ruling: it did not answer as the declared model does.",
                _ => "Ruling: this session alone is inconclusive. The router used all of its audits.",
            });
            if (key is not null)
            {
                using var client = ledger.Mesh.Open(arguments);
                var mesh = (await client.ConfigurationAsync(cancellationToken)).Mesh;
                var ruling = found.ToRuling(mesh, key.Name, arguments.GetValue(file)!, worker);
                terminal.Print($"Recorded as {await RecordAsync(client, SignedAct.Sign(ruling, key), cancellationToken)}.");
            }
            return found.Outside == 0 ? ExitCode.Ok : ExitCode.Unverified;
        });
        return command;
    }

    private static (SessionEvidence, ExpertSpec, PrintLimits?) Read(string file, string models, string? limits)
    {
        try
        {
            var evidence = SessionEvidence.Load(file);
            var spec = ModelCatalog.Read(models, Environment.CurrentDirectory).FirstOrDefault(s => s.Id == evidence.Expert)
                ?? throw ToolException.Usage($"The session belongs to the expert '{evidence.Expert}', which is not in {models}.");
            return (evidence, spec with { Threads = 1, GpuLayers = 0 }, limits is null ? null : PrintLimits.Load(limits));
        }
        catch (Exception fault) when (fault is InvalidDataException or IOException or UnauthorizedAccessException or CatalogException)
        {
            throw ToolException.Usage(fault.Message);
        }
    }

    /// <returns>The id of the ledger's entry.</returns>
    private static async Task<string> RecordAsync(GovernanceClient client, SignedAct<Ruling> ruling, CancellationToken cancellationToken)
    {
        await client.PostNoteAsync("governance/audits/rulings", ruling.Note.ToString(), cancellationToken);
        return EntryIds.Ruling(ruling.Hash);
    }
}
