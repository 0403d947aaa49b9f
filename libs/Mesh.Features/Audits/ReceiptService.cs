using System.Text.Json;
using Mesh.Contracts.Labels;
using Mesh.Ensemble.Experts;
using Mesh.Features.Apps;
using Mesh.Governance.Acts;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Receipts;
using Mesh.Serving.Answers;

namespace Mesh.Features.Audits;

/// <summary>Makes receipts: the router signs what an answer was made of, and the ledger takes it in.</summary>
public sealed class ReceiptService(IMeshNode node, AuditReporter reporter, MeshApps apps, AnswerParts answerParts, TimeProvider time)
{
    /// <summary>An answer waits so long for the ledger; then its receipt goes without.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <summary>Null where people do not govern: nobody could check it. Null also for an answer of more texts and images than a statement takes.</summary>
    /// <param name="texts">See <see cref="AnswerStatement.Texts"/>.</param>
    /// <param name="images">See <see cref="AnswerStatement.Images"/>.</param>
    /// <param name="weights">Every replica that was given the text, and what it weighed in all tokens together.</param>
    /// <param name="began">The answer's timestamp.</param>
    public async Task<AnswerReceipt?> MakeAsync(
        Completion completion, Label label, string[] texts, string[] images, IReadOnlyDictionary<ExpertPeer, double> weights, long began, CancellationToken cancellationToken)
    {
        if (node.Configuration is not { } configuration || texts.Length + images.Length > AnswerStatement.MostTexts)
            return null;
        AnswerMachine[] machines = [.. AnswerParts.MachinesOf(weights), .. await answerParts.StagesOfAsync(weights.Keys, began, cancellationToken)];
        var parts = await answerParts.OfAsync(weights, cancellationToken);
        var act = new AnswerStatement(configuration.Mesh, node.Fleet?.Name ?? node.Name, completion.Id, completion.Created, label, texts, parts,
            Spans: SpansOf(completion), Images: images is [] ? null : images);
        // Without joined machines and replicas the list says nothing new.
        if (configuration.Machines is not null || weights.Keys.Any(peer => peer.Card.IsSplit) || machines.Any(one => one.Untrusted || one.Replica != one.Expert))
            act = act.With(machines);
        if (node.Sign(SignedAct.TextOf(act))?.ToString() is not { } note)
            return null;
        // Taken now, because a later version may no longer list the key that has signed.
        var versions = node.Versions;
        var receipt = new AnswerReceipt(AnswerReceipt.Newest, note, await RecordAsync(note, cancellationToken));
        return node.Genesis is { } genesis ? receipt.With(versions, genesis) : receipt;
    }

    /// <summary>Null: the ledger did not take it in time.</summary>
    private async Task<LedgerPart?> RecordAsync(string note, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(Timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            var told = await reporter.ReportAsync(note).WaitAsync(either.Token);
            var proof = await ReadAsync($"ledger/proof/{told.Entry}", either.Token);
            var index = proof.Split('\n').First(line => line.StartsWith("index ", StringComparison.Ordinal))["index ".Length..];
            using var entry = JsonDocument.Parse(await ReadAsync($"ledger/entry/{index}", either.Token));
            return new(told.Index, told.Path, entry.RootElement.Clone(), proof, told.Batch);
        }
        catch (Exception fault) when (!cancellationToken.IsCancellationRequested && fault is HttpRequestException or OperationCanceledException or JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    private static AnswerSpan[]? SpansOf(Completion completion) => completion.Best
        .SelectMany((choice, number) => choice.Parts.Where(part => part.Expert is not null).Select(part => new AnswerSpan(number, part.From, part.To, part.Expert!.Value)))
        .Take(AnswerStatement.MaxSpans).ToArray() is [_, ..] spans ? spans : null;

    private async Task<string> ReadAsync(string path, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"{MeshApp.Governance.Address}/{path}");
        using var response = await apps.Client.SendAsync(request, cancellationToken);
        response.EnsureSuccessStatusCode();
        await response.Content.LoadIntoBufferAsync(AnswerReceipt.MostBytes, cancellationToken);
        return await response.Content.ReadAsStringAsync(cancellationToken);
    }
}
