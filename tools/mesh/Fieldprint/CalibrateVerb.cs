using System.CommandLine;
using System.Globalization;
using Mesh.Contracts.Experts;
using Mesh.Fieldprint.Audits;
using Mesh.Fieldprint.Records;
using Mesh.Inference;
using Mesh.Inference.Tokenizer;
using Mesh.Platform.Catalog;
using Spectre.Console;

namespace Mesh.Tool.Fieldprint;

/// <summary><c>mesh fieldprint calibrate</c>: how far equal models are apart that compute with other kernels, batches and threads. What is further apart is not equal.</summary>
internal static class CalibrateVerb
{
    public static Verb Create(Terminal terminal)
    {
        var models = Bundled.ModelsOption();
        var most = CalibrationTexts.All.Count;
        var texts = new Option<int>("--texts") { Description = $"Texts per model, 1 to {most}.", DefaultValueFactory = _ => most / 2 };
        var kernels = new Option<string?>("--kernels") { Description = "CPU kernels, such as 'mesh;haswell'. Default: all." };
        var output = new Option<string?>("--out") { Description = "Limits file to write." };
        var command = new Verb(
            "calibrate", "Measure how much honest answers differ between CPU kernels.",
            "mesh fieldprint calibrate --out limits.json") { models, texts, kernels, output };
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            var count = arguments.GetValue(texts);
            if (count < 1 || count > most)
                throw ToolException.Usage($"--texts must be 1 to {most}, not {count}.");
            var specs = Specs(arguments.GetValue(models)!);
            var sessions = await RecordAsync(terminal, Chosen(KernelsFor(specs[0]), arguments.GetValue(kernels)), arguments.GetValue(models)!, count, cancellationToken);
            var differences = HonestDifferences.Of(sessions, count);
            Print(terminal, differences);
            var limits = PrintLimits.Around(differences.Select(d => d.Differences.Greatest)) with
            {
                MeasuredOn = $"{string.Join(", ", specs.Select(s => s.Id))}; {string.Join(", ", sessions.Select(s => s.Kernels))}; texts: {count}",
            };
            if (limits.HidesCopies)
                terminal.Say($"Honest answers differ so much here that audits may miss a 4-bit copy. Try a single kind of kernel with --kernels.");
            if (arguments.GetValue(output) is not { } path)
                return ExitCode.Ok;
            limits.Save(path);
            terminal.Print($"Written: {Path.GetFullPath(path)}");
            return ExitCode.Ok;
        });
        return command;
    }

    private static IReadOnlyList<ExpertSpec> Specs(string models)
    {
        try
        {
            var specs = ModelCatalog.Read(models, Environment.CurrentDirectory);
            return specs.FirstOrDefault(s => ModelName.IsOfHub(s.ModelPath)) is { ModelPath: var name }
                ? throw ToolException.Usage($"'{name}' is not a local path. Use the path that `mesh models pull {name}` prints.")
                : specs;
        }
        catch (CatalogException fault)
        {
            throw ToolException.Usage(fault.Message);
        }
    }

    private static IReadOnlyList<string> KernelsFor(ExpertSpec spec)
    {
        try
        {
            using (ModelTokenizer.Load(spec.ModelPath))
                return KernelNames.WithOwn();
        }
        catch (ModelLoadException fault)
        {
            throw new ToolException(ExitCode.Refused, fault.Message);
        }
    }

    private static IReadOnlyList<string> Chosen(IReadOnlyList<string> known, string? names)
    {
        if (names is null)
            return known;
        string[] chosen = [.. names.Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).Distinct()];
        return chosen.Length > 0 && chosen.All(known.Contains) ? chosen
            : throw ToolException.Usage($"--kernels '{names}' is not supported. This machine supports {string.Join(", ", known)}.");
    }

    /// <summary>One process after the other: they would disturb each other, and a model of several threads takes all cores anyway.</summary>
    private static async Task<IReadOnlyList<(string Kernels, IReadOnlyList<Exchange[]> Sessions)>> RecordAsync(
        Terminal terminal, IReadOnlyList<string> kernels, string models, int texts, CancellationToken cancellationToken)
    {
        var (sessions, fault) = (new List<(string, IReadOnlyList<Exchange[]>)>(), (ToolException?)null);
        foreach (var (number, name) in kernels.Index())
        {
            terminal.Say($"{name}, {number + 1} of {kernels.Count}");
            try
            {
                sessions.Add((name, await KernelProcess.RecordAsync(name, models, texts, cancellationToken)));
            }
            catch (ToolException left)
            {
                // Some builds bring kernels that do not run on every processor.
                terminal.Say($"{name} was skipped: {left.Message}");
                fault = left;
            }
        }
        return sessions.Count > 0 ? sessions : throw fault ?? new ToolException(ExitCode.Refused, "This build of llama.cpp has no selectable CPU kernels.");
    }

    private static void Print(Terminal terminal, IReadOnlyList<(string Answers, string Audits, HonestDifferences Differences)> all)
    {
        var table = Consoles.Table("answers / audits", ["compared", "divergence", "worst in the top 32", "first token", "score"]);
        foreach (var (answers, audits, differences) in all)
        {
            var greatest = differences.Greatest;
            table.AddRow([$"{answers} / {audits}", $"{differences.Count}", Nats(greatest.Divergence), Nats(greatest.Worst), Nats(greatest.First), Nats(greatest.Score ?? 0)]);
        }
        terminal.Out.Write(table);
        terminal.Print("Maximum differences, in nats.");
    }

    private static string Nats(double value) => value.ToString("0.0000", CultureInfo.InvariantCulture);
}
