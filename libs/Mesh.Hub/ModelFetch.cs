using Mesh.Hub.Cache;
using Mesh.Hub.Names;
using Mesh.Hub.Presets;
using Mesh.Hub.Progress;

namespace Mesh.Hub;

/// <summary>Gets the models that an entry of <c>Mesh__Models</c> names, or the names of their files, while people watch.</summary>
/// <param name="people">Gets what a preset costs, and the progress.</param>
/// <param name="isTerminal">Whether a line can be written anew there.</param>
public sealed class ModelFetch(HubSettings settings, TextWriter people, bool isTerminal, TimeProvider time) : IDisposable
{
    private readonly ModelHub _hub = new(settings, time);
    private readonly ModelCache _cache = new(settings);

    /// <summary>An update leaves the old version on the disk, because an expert may name it by its path.</summary>
    public bool KeepsReplaced { get; init; }

    public void Dispose() => _hub.Dispose();

    /// <param name="entry"><c>hf:...</c> or <c>preset:...</c>.</param>
    /// <exception cref="HubException">One of them cannot be had. The others may be there by then.</exception>
    public Task<IReadOnlyList<CachedModel>> GetAsync(string entry, CancellationToken cancellationToken = default) =>
        EachAsync(entry, (name, lines) => _hub.PullAsync(name, lines, cancellationToken));

    /// <summary>As <see cref="GetAsync"/>, but a model that is here already is updated. People are told the outcome.</summary>
    public async Task<IReadOnlyList<CachedModel>> PullAsync(string entry, CancellationToken cancellationToken = default)
    {
        var notes = new List<string>();
        var models = await EachAsync(entry, async (name, lines) =>
        {
            var before = _cache.Find(name) ?? _cache.FindClosest(name);
            var model = await _hub.PullAsync(name, lines, cancellationToken);
            if (model.Path != before?.Path)
                return model;
            var check = await _hub.UpdateAsync(name, lines, cancellationToken);
            if (!KeepsReplaced)
                _cache.RemoveReplaced(name, []);
            notes.Add(check.Unchecked ?? (check.Newer is null ? $"{name} is up to date." : $"{name} was updated."));
            return _cache.Find(name) ?? model;
        });
        foreach (var note in notes)
            await people.WriteLineAsync(note, cancellationToken);
        await SayFailuresAsync(entry);
        return models;
    }

    /// <inheritdoc cref="ModelHub.NameFileAsync"/>
    /// <param name="entry"><c>hf:...</c> or <c>preset:...</c>.</param>
    public Task<IReadOnlyList<HubName>> NameFilesAsync(string entry, CancellationToken cancellationToken = default) =>
        EachAsync(entry, (name, lines) => _hub.NameFileAsync(name, lines, cancellationToken));

    private async Task SayFailuresAsync(string entry)
    {
        foreach (var failure in Preset.ModelsOf(entry, settings.Endpoint).Select(name => _cache.ProjectorOf(name).Failure).OfType<string>())
            await people.WriteLineAsync($"{failure} Until then the model reads only text.");
    }

    private async Task<IReadOnlyList<T>> EachAsync<T>(string entry, Func<HubName, ProgressLines, Task<T>> get)
    {
        var names = Preset.ModelsOf(entry, settings.Endpoint);
        if (Preset.Find(entry) is { } preset && names.Any(n => _cache.Find(n) is null))
            await people.WriteLineAsync(preset.ToString());
        var found = new List<T>();
        foreach (var name in names)
        {
            var lines = new ProgressLines(people, isTerminal, time);
            try
            {
                found.Add(await get(name, lines));
            }
            finally
            {
                lines.End();
            }
        }
        return found;
    }
}
