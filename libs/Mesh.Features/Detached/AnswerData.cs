using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using Mesh.Store;

namespace Mesh.Features.Detached;

/// <summary>A user's detached answers. A long one is exported in several parts.</summary>
public sealed class AnswerData(OwnAnswers own, AnswerStore store) : IUserData, IAnswerData
{
    public string Name => "answers";

    public Task<IReadOnlyCollection<string>> ListOwnersAsync(CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyCollection<string>>([.. own.ListOwners()]);

    public async IAsyncEnumerable<JsonElement> ExportAsync(IReadOnlyList<string> ids, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await own.FlushAsync(cancellationToken);
        foreach (var (id, began) in await store.ListAsync(ids, cancellationToken))
            for (var start = 0; await store.ReadAsync(id, ids, start, cancellationToken) is { Events: [_, ..] events }; start += events.Count)
                yield return PartOf(id, began, start, events);
        foreach (var answer in own.Of(ids).Where(answer => !answer.IsStored))
            for (var start = 0; answer.Read(start) is { Events: [_, ..] events }; start += events.Count)
                yield return PartOf(answer.Id, answer.Began, start, events);
    }

    /// <summary>Another router stops its answer when it finds the row gone.</summary>
    public async Task<int> DeleteAsync(IReadOnlyList<string> ids, CancellationToken cancellationToken)
    {
        var local = own.Of(ids);
        foreach (var answer in local)
            own.Drop(answer);
        await own.FlushAsync(cancellationToken);
        return local.Select(answer => answer.Id).Except((await store.ListAsync(ids, cancellationToken)).Select(stored => stored.Id)).Count();
    }

    /// <inheritdoc cref="DeleteAsync"/>
    public async Task ForgetAsync(IReadOnlyList<string> owners, IReadOnlySet<string> answers, CancellationToken cancellationToken)
    {
        foreach (var answer in own.Of(owners).Where(answer => answers.Contains(answer.Id) || answers.Contains(answer.Completion ?? answer.Id)))
            own.Drop(answer);
        await own.FlushAsync(cancellationToken);
        await store.DeleteAsync(owners, answers, cancellationToken);
    }

    private static JsonElement PartOf(string id, DateTimeOffset began, int start, IEnumerable<byte[]> events) => JsonSerializer.SerializeToElement(
        new { id, began, first_event = start, events = events.Select(text => Encoding.UTF8.GetString(text).TrimEnd('\n')) });
}
