using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.Contracts.Experts;
using Mesh.Hub.Progress;
using Mesh.Platform.Catalog;
using Mesh.Tool.Client;

namespace Mesh.Tool.Pulling;

/// <summary>Gives a running mesh a model that it does not have yet, or a newer version.</summary>
internal sealed class ModelPull(MeshModels models, Terminal terminal)
{
    private const string ProposalRequired = "proposal_required", MemoryMissing = "memory_missing";
    private const int MaxIdStem = 60;

    private static readonly TimeSpan HeaderTimeout = TimeSpan.FromMinutes(2);

    /// <summary>Whether the hub is asked about a model that is there already.</summary>
    public bool Updates { get; init; }

    /// <summary>An update is taken even if it loses on the checks.</summary>
    public bool AcceptsLoss { get; init; }

    /// <summary>What the mesh has said about the update; null if nothing.</summary>
    public string? Note { get; private set; }

    /// <returns>Its expert, whose header has been read. Null: the word is no expert's name, and nothing that can be added.</returns>
    /// <exception cref="ToolException">It cannot be had, or takes a vote.</exception>
    public async Task<ExpertAnswer?> EnsureAsync(GivenModel model, CancellationToken cancellationToken)
    {
        var found = await models.FindAsync(model, cancellationToken);
        if (found is null && model.Files is { } files)
            return await AddAsync(files, cancellationToken);
        var isIncomplete = found is { AnsweredBy: null } and ({ State: "refused" } or { Model: null, Reason: not null });
        if (found is null ? model.Hub is not null : found.IsDownload && (Updates || isIncomplete))
        {
            await DownloadAsync(found?.Id ?? model.Pulled, model.Word, isChange: Updates || found is null or { State: "refused" }, cancellationToken);
            found = await (found is null ? models.FindAsync(model, cancellationToken) : models.NamedAsync(found.Id, cancellationToken));
        }
        return found is null ? null : await ReadAsync(found, cancellationToken);
    }

    /// <summary>Has an expert stay after a restart that is there only because this start has named it.</summary>
    /// <exception cref="ToolException">That was refused.</exception>
    public async Task KeepAsync(ExpertAnswer expert, GivenModel model, CancellationToken cancellationToken)
    {
        if (expert.Kept != false)
            return;
        await models.WaitForLeaseAsync(cancellationToken);
        try
        {
            await models.Router.PostAsync($"mesh/experts/{expert.Id}/keep", "{}", cancellationToken);
        }
        catch (ToolException refusal) when (refusal.Reason == ProposalRequired)
        {
            throw NeedsVote($"The mesh has {expert.Called} only until it stops.", expert.Id, model.Files?.ModelPath ?? expert.Source);
        }
    }

    /// <summary>By Ollama's route, which removes the expert again if the download fails or this command is interrupted.</summary>
    private async Task DownloadAsync(string name, string shown, bool isChange, CancellationToken cancellationToken)
    {
        if (isChange)
            await models.WaitForLeaseAsync(cancellationToken);
        var people = terminal.Error.Profile.Out;
        var progress = new ProgressLines(people.Writer, people.IsTerminal, terminal.Clock);
        try
        {
            var request = new JsonObject { ["model"] = name, ["update"] = Updates };
            if (AcceptsLoss)
                request["accept_loss"] = true;
            await foreach (var line in models.Router.LinesAsync("api/pull", request.ToJsonString(), cancellationToken))
                switch (models.Router.Read(models.Router.Json(line), AnswerJson.Default.PullAnswer))
                {
                    case { Error: { } error }:
                        throw new ToolException(ExitCode.Refused, error);
                    case { Status: "success" }:
                        return;
                    case { Total: > 0 } step:
                        progress.Report(new(Plain.Of(shown), step.Completed, step.Total));
                        break;
                    case { Status: { } status and not "pulling manifest" }:
                        Note = status;
                        break;
                }
            throw new ToolException(ExitCode.Unreachable, $"The connection to {models.Router.Url} was closed before the download was complete.");
        }
        finally
        {
            progress.End();
        }
    }

    private async Task<ExpertAnswer> AddAsync(ExpertSpec files, CancellationToken cancellationToken)
    {
        // An id that exists would be replaced.
        var id = files.Id;
        for (var number = 2; id.Value == "mesh" || !await IsFreeAsync(id, files, cancellationToken); number++)
            id = ExpertId.FromText($"{files.Id.Value[..Math.Min(files.Id.Value.Length, MaxIdStem)]}-{number}");
        var allowed = models.Data is { } data ? new AllowedFiles(data) : null;
        await models.WaitForLeaseAsync(cancellationToken);
        allowed?.Allow(files with { Id = id });
        try
        {
            var adapters = files.Adapters.Select(adapter => new { path = adapter.Path, scale = adapter.Scale });
            var added = await models.Router.PostAsync("mesh/experts", JsonSerializer.Serialize(new { id = id.Value, model_path = files.ModelPath, adapters }), cancellationToken);
            var expert = await ReadAsync(models.Router.Read(added, AnswerJson.Default.ExpertAnswer), cancellationToken);
            if (files.Tags.Count > 0)
                terminal.Say($"Added the weights of {files.Tags[0].Names[0]} as {id}. Its Modelfile applies only in a mesh that was started with it.");
            return expert;
        }
        catch (ToolException refusal) when (refusal.Reason == ProposalRequired)
        {
            // The file stays allowed, for the vote.
            throw NeedsVote("Nothing was added.", id.Value, files.ModelPath);
        }
        catch (ToolException refusal) when (refusal.Code == ExitCode.Refused && refusal.Reason != MemoryMissing)
        {
            allowed?.Forget(id);
            if (await models.NamedAsync(id.Value, cancellationToken) is { State: "refused" })
                await models.Router.RemoveAsync($"mesh/experts/{id}", cancellationToken);
            throw;
        }
    }

    /// <summary>An expert gives up its id if it had only a file of this name, and that file is gone. So pulling a moved file repairs it.</summary>
    private async Task<bool> IsFreeAsync(ExpertId id, ExpertSpec files, CancellationToken cancellationToken)
    {
        if (await models.NamedAsync(id.Value, cancellationToken) is not { } known)
            return true;
        var name = Path.GetFileName(files.ModelPath);
        if (models.Data is null || known.Id != id.Value || known.Source != name
            || await WaitForHeaderAsync(known, cancellationToken) is not { State: "refused", Reason: { } reason })
            return false;
        // Only the reason tells the old path. The hash proves it, and that the expert has no adapters.
        var (start, end) = (reason.IndexOf('\'') + 1, reason.IndexOf($"{name}'", StringComparison.Ordinal));
        return end >= start && reason[start..end] + name is var old && SourceHash.Of(old) == known.SourceHash && !File.Exists(old);
    }

    /// <summary>Waits for the header alone. A request then waits for the weights, while the router prepares the tokenizer.</summary>
    private async Task<ExpertAnswer> WaitForHeaderAsync(ExpertAnswer expert, CancellationToken cancellationToken)
    {
        for (var began = terminal.Clock.GetTimestamp(); expert is { Model: null, AnsweredBy: null, State: "loading" or "unknown" or "unreachable" or "unloaded" };)
        {
            if (terminal.Clock.GetElapsedTime(began) > HeaderTimeout)
                throw new ToolException(ExitCode.TimedOut, $"The model '{expert.Called}' is still {expert.State}. {expert.Reason}".TrimEnd());
            await models.PauseAsync(began, cancellationToken);
            expert = await models.NamedAsync(expert.Id, cancellationToken) ?? throw new ToolException(ExitCode.Refused, $"The model '{expert.Called}' was removed.");
        }
        return expert;
    }

    private async Task<ExpertAnswer> ReadAsync(ExpertAnswer expert, CancellationToken cancellationToken)
    {
        expert = await WaitForHeaderAsync(expert, cancellationToken);
        if (expert.MissingBytes > 0)
            throw new ToolException(ExitCode.Refused,
                $"The model '{expert.Called}' is waiting for memory: {expert.Reason} The mesh keeps it for machines that join; `mesh rm {expert.Id}` removes it.")
            {
                Reason = MemoryMissing,
            };
        if (expert.AnsweredBy is { } machine)
        {
            Note = $"Its file is missing at the home, so {machine} answers until it is fetched again.";
            return expert;
        }
        return expert.State == "refused" ? throw new ToolException(ExitCode.Refused, $"The model '{expert.Called}' was refused: {expert.Reason}") : expert;
    }

    private static ToolException NeedsVote(string outcome, string id, string? source) =>
        new(ExitCode.Refused, $"{outcome} In this mesh, adding a model takes a vote. To propose it: mesh propose admit-expert {id} --model \"{source}\"");
}
