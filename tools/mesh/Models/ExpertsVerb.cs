using System.CommandLine;
using Mesh.Tool.Client;
using Spectre.Console;

namespace Mesh.Tool.Models;

/// <summary><c>mesh experts</c>: who there is, and how far the models are that are still downloaded or loaded.</summary>
internal static class ExpertsVerb
{
    public static Command Create(Terminal terminal)
    {
        var command = new Verb("experts", "List experts and their state.", "mesh experts");
        var mesh = new MeshOptions(command, terminal);
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            using var client = mesh.Open(arguments);
            var raw = await client.GetAsync("mesh/experts", cancellationToken);
            if (mesh.IsJson(arguments))
            {
                terminal.Print(raw.GetRawText());
                return ExitCode.Ok;
            }
            var table = Tables.Table("expert", "state", "here", "worker", "reason", "processor");
            foreach (var expert in client.Read(raw, AnswerJson.Default.ExpertsAnswer).Experts)
            {
                var share = expert.State == "loading" ? $"{Math.Floor(expert.Progress * 100)} %" : "";
                var name = expert.Name is { } given && given != expert.Id ? $"{expert.Id} ({given})" : expert.Id;
                var reason = expert.Reason ?? expert.DeviceReason ?? expert.OnlyByName
                    ?? (expert.State == "unloaded" ? "It loads on request." : expert.ReplicaOf is { } first ? $"A replica of {first}." : "");
                var images = expert.Model?.Projector is null ? expert.Model?.ProjectorRefusal : "It sees images.";
                var head = expert.Model is { HasDraftHead: true } ? " It has a draft head." : "";
                table.AddRow(Tables.Cells(name, expert.State, share, expert.Worker ?? "", $"{reason}{head} {images}".Trim(), expert.Processor ?? ""));
            }
            terminal.Out.Write(table);
            return ExitCode.Ok;
        });
        return command;
    }
}
