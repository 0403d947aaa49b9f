using System.CommandLine;
using System.Globalization;
using Mesh.Contracts.Experts;
using Mesh.Evaluation.Audits;
using Mesh.Evaluation.Models;
using Mesh.Fieldprint.Audits;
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
            KernelNames.Load(specs[0]);
            var chosen = Chosen(KernelNames.WithOwn(), arguments.GetValue(kernels));
            var sessions = await KernelProcess.RecordAsync(chosen, arguments.GetValue(models)!, count, terminal.SayPlain, cancellationToken);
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
            return LocalModels.Read(models);
        }
        catch (CatalogException fault)
        {
            throw ToolException.Usage(fault.Message);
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
