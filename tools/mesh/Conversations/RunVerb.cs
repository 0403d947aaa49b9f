using System.CommandLine;
using Mesh.Hub.Progress;
using Mesh.Tool.Client;
using Mesh.Tool.Pulling;

namespace Mesh.Tool.Conversations;

/// <summary><c>mesh run</c>: from nothing to an answer. It starts the mesh, gets the model, and goes on as <c>mesh chat</c>.</summary>
internal static class RunVerb
{
    public static Command Create(Terminal terminal)
    {
        var name = new Argument<string?>("model") { Description = $"{GivenModel.Forms} Without one, models that fit are suggested.", Arity = ArgumentArity.ZeroOrOne };
        var verb = new Verb("run", "Chat with a model. Downloads it, and starts the mesh if none runs.",
            "mesh run\nmesh run qwen3.5:4b\nmesh run model.gguf 'Summarize this:' < notes.txt\nmesh run qwen3.5:4b --image photo.jpg 'What is this?'"
            + "\nmesh run qwen3.5:4b --docs handbook 'How long is parental leave?'")
        { name };
        var chat = new ChatOptions(verb, terminal);
        var mesh = new MeshOptions(verb, terminal, hasJson: false);
        verb.Does(terminal, (arguments, cancellationToken) => HubErrors.ReportAsync(async () =>
        {
            var access = new MeshAccess(mesh, arguments, terminal);
            var settings = chat.Read(arguments, arguments.GetValue(name) ?? "");
            var images = chat.ReadImages(arguments);
            // Not disposed, since the signal may come at any time.
            var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            using var interrupt = terminal.Streams.OnInterrupt(stop.Cancel);
            if ((chat.TakesDefaultModel(arguments) ? settings.Model : arguments.GetValue(name)) is not { } word)
                return await SuggestAsync(access, terminal, stop.Token);
            var model = GivenModel.Read(word, terminal.Variable);
            using var models = await access.OpenOrStartAsync(model, stop.Token);
            var tools = await chat.ChooseDocumentsAsync(arguments, models.Router, stop.Token);
            if (chat.TakesDefaultModel(arguments))
                terminal.Say($"The mesh's default model answers. To choose one: mesh run MODEL --docs NAME");
            var ready = await ReadyModel.GetAsync(access, models, model, terminal, stop.Token);
            interrupt.Dispose();
            var code = await access.ExplainAsync(
                () => chat.TalkAsync(arguments, models.Router, settings with { Model = ready.Name }, images, tools, cancellationToken), stop.Token);
            await ready.WaitUntilKeptAsync(terminal, cancellationToken);
            return code;
        }));
        return verb;
    }

    private static async Task<int> SuggestAsync(MeshAccess access, Terminal terminal, CancellationToken cancellationToken)
    {
        using var models = await access.FindAsync(cancellationToken);
        var fitting = await Suggestions.FindAsync(models, terminal, cancellationToken);
        if (fitting.Count == 0)
        {
            terminal.Say($"None of the suggested models fits the memory budget. Name a smaller one: mesh run hf:OWNER/REPO");
            return ExitCode.Ok;
        }
        Columns.Print(
            [["NAME", "SIZE", "RUNS ON", "ABOUT"], .. fitting.Select(model => new[] { model.Name, Sizes.Of(model.Bytes), model.Processor, model.About })], terminal.Print);
        terminal.Say($"These models fit. To download one and chat: mesh run NAME. To find others: mesh search WORDS");
        return ExitCode.Ok;
    }
}
