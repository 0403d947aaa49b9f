using System.CommandLine;
using Mesh.Contracts.Records;
using Mesh.Tool.Client;
using Mesh.Tool.Pulling;
using static Mesh.Tool.Requests.RecordWords;

namespace Mesh.Tool.Requests;

/// <summary><c>mesh requests --running</c> and <c>mesh requests cancel</c>.</summary>
internal static class RunningVerbs
{
    public static Command Cancel(Terminal terminal)
    {
        var id = new Argument<string>("id") { Description = "An id from `mesh requests --running`, an answer's id, or a unique prefix of either." };
        var command = new Verb("cancel", "End a request that runs or waits. Its client gets an error.", "mesh requests cancel req_4bf92f") { id };
        var mesh = new MeshOptions(command, terminal);
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            var given = arguments.GetRequiredValue(id);
            if (given is "" || !given.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '_' or '-'))
                throw ToolException.Usage("This is not a request's id. `mesh requests --running` lists the ids.");
            using var router = await new MeshAccess(mesh, arguments, terminal).OpenRouterAsync(cancellationToken);
            router.Service = Problem.Router;
            var raw = await router.PostAsync($"mesh/requests/{given}/cancel", "{}", cancellationToken);
            var request = router.Read(raw, RecordJson.Default.RunningRequest);
            terminal.Print(mesh.IsJson(arguments) ? raw.GetRawText()
                : $"Cancelled {request.Id} for '{request.Model}' after {Time(request.Seconds)} and {Count(request.CompletionTokens, "token")}.");
            return ExitCode.Ok;
        });
        return command;
    }

    public static void Show(RunningList list, Terminal terminal)
    {
        if (list.Requests.Count == 0)
            terminal.Print("No request runs or waits.");
        else
        {
            var byId = list.Requests.ToLookup(request => request.Id);
            var rows = list.Requests.Select(string[] (one) =>
            [
                byId[one.Id].Count() > 1 ? one.UniqueId : one.Id, one.Door ? $"{one.Key} (door)" : one.Key ?? "-", one.Model,
                $"{one.State}".ToLowerInvariant(), Time(one.Seconds), Number(one.PromptTokens), Number(one.CompletionTokens),
            ]);
            Columns.Print([["ID", "KEY", "MODEL", "STATE", "AGE", "IN", "OUT"], .. rows], terminal.Print);
            terminal.Print($"\n{Number(list.Requests.Count)} of {Number(list.Total)}. `mesh requests cancel ID` ends one.");
        }
        if (list.Partial)
            terminal.Print("The requests of other routers are missing, because their database is unavailable.");
    }
}
