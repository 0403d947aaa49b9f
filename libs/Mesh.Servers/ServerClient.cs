using System.Runtime.CompilerServices;
using Mesh.Contracts.Servers;
using Mesh.Contracts.Timing;
using Mesh.Servers.Fields;
using Mesh.Servers.Programs;
using Mesh.Servers.Wire;

namespace Mesh.Servers;

/// <summary>A server at an address. It finds out which program that is, and speaks its API.</summary>
/// <param name="url">Ends with a slash, and is the part before <c>v1/</c>.</param>
/// <param name="key">Gives the API key, or null for none. It is asked for each request, and may throw a <see cref="ServerException"/>.</param>
/// <param name="mesh">Gives the value of the header <c>x-mesh-via</c>.</param>
public sealed class ServerClient(Uri url, Func<string?> key, Func<string> mesh, TimeProvider time) : IServer, IDisposable
{
    private readonly ServerHttp _http = new(url, key, mesh);
    private volatile ServerProgram? _program;
    private volatile Offer? _offer;

    /// <summary>After a failure, another program may be at the address.</summary>
    private volatile bool _hasFailed;
    private int _pieces;

    /// <exception cref="ServerException">It does not answer with a list.</exception>
    public async Task<ServerListing> ListAsync(CancellationToken cancellationToken) => (await RefreshAsync(cancellationToken)).Listing;

    public async IAsyncEnumerable<ServerEvent> AnswerAsync(ServerRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await using var events = AnswerStream.ReadAsync(token => OpenAsync(request, token), time, cancellationToken).GetAsyncEnumerator(cancellationToken);
        while (true)
        {
            try
            {
                if (!await events.MoveNextAsync())
                    break;
            }
            catch (ServerException)
            {
                _hasFailed = true;
                throw;
            }
            Interlocked.Increment(ref _pieces);
            yield return events.Current;
        }
    }

    public async Task<int?> CountAsync(ServerRequest request, CancellationToken cancellationToken)
    {
        var (program, model) = await FindAsync(request.Model, cancellationToken);
        request = request with { Model = model.Listed.Name };
        return await TimedCalls.RunAsync(ServerLimits.FirstPieceTimeout, time, token => program.CountAsync(request, token), cancellationToken);
    }

    public async Task<ServerVectors> EmbedAsync(ServerTexts request, CancellationToken cancellationToken)
    {
        var (program, model) = await FindAsync(request.Model, cancellationToken);
        var parts = new List<ServerVectors>();
        foreach (var texts in request.Texts.Chunk(ServerLimits.MaxTextsPerRequest))
        {
            var part = request with { Model = model.Listed.Name, Texts = texts };
            await RunAsync(ServerLimits.FirstPieceTimeout, async token => parts.Add(await Truncation.EmbedAsync(program, part, token)), cancellationToken);
            Interlocked.Increment(ref _pieces);
        }
        return VectorCheck.Join(request, parts);
    }

    public async Task UnloadAsync(string model, CancellationToken cancellationToken)
    {
        // It may have been loaded since the last listing.
        await RefreshAsync(cancellationToken);
        var (program, known) = await FindAsync(model, cancellationToken);
        await RunAsync(ServerLimits.UnloadTimeout, token => program.UnloadAsync(known, token), cancellationToken);
    }

    public void Dispose() => _http.Dispose();

    private async Task<OpenAnswer> OpenAsync(ServerRequest request, CancellationToken cancellationToken)
    {
        var (program, model) = await FindAsync(request.Model, cancellationToken);
        if (request is { Continues: true, Messages: [.., { Role: not "assistant" }, { Texts: [""], Reasoning: null or "", Calls: [] }] })
            request = request with { Continues = false, Messages = [.. request.Messages.SkipLast(1)] };
        // An answer of calls has no text that a schema could apply to.
        request = request with { Model = model.Listed.Name, Schema = request.MustCall ? null : request.Schema };
        var answer = await program.OpenAsync(request, model, cancellationToken);
        answer.Parser.Check += new IgnoredFields(request, program.Refuse).Check;
        return answer;
    }

    private async Task<(ServerProgram, KnownModel)> FindAsync(string name, CancellationToken cancellationToken)
    {
        var offer = !_hasFailed && _offer is { } last && last.Models.ContainsKey(name) ? last : await RefreshAsync(cancellationToken);
        return (offer.Program, offer.Models.GetValueOrDefault(name) ?? throw new ServerException("It does not have this model."));
    }

    private async Task<Offer> RefreshAsync(CancellationToken cancellationToken)
    {
        var (pieces, busyReplies) = (Volatile.Read(ref _pieces), _http.BusyReplies);
        using var deadline = new Deadline(ServerLimits.ListTimeout, time, cancellationToken);
        try
        {
            return await deadline.RunAsync(ReadOfferAsync);
        }
        catch (ServerException fault)
        {
            // A server whose threads all write answers has not failed.
            if (!fault.IsRefusal && _offer is { } last && (_http.BusyReplies != busyReplies || (deadline.HasPassed && Volatile.Read(ref _pieces) != pieces)))
                return last;
            _hasFailed = true;
            throw;
        }
    }

    private async Task<Offer> ReadOfferAsync(CancellationToken cancellationToken)
    {
        var program = _program;
        var detects = _hasFailed || program is null;
        if (detects)
            _program = program = await Detection.RunAsync(_http, program, cancellationToken);
        var (secret, known, listed) = (_http.Key, new Dictionary<string, KnownModel>(), new List<ServerModel>());
        foreach (var model in await program!.ListAsync(cancellationToken))
            if (Listings.Clean(model.Listed, secret) is { Name.Length: > 0 } clean && known.TryAdd(clean.Name, model))
                listed.Add(clean);
        var offer = _offer = new(program, new(program.Name, listed), known);
        if (detects)
            _hasFailed = false;
        return offer;
    }

    private async Task RunAsync(TimeSpan timeout, Func<CancellationToken, Task> call, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(timeout, time, cancellationToken);
        try
        {
            await call(deadline.Token);
        }
        catch (Exception fault) when (fault is ServerException || Faults.IsOfWire(fault))
        {
            _hasFailed |= !cancellationToken.IsCancellationRequested;
            throw fault as ServerException ?? deadline.Explain(fault);
        }
    }

    /// <param name="Models">By their names in the listing.</param>
    private sealed record Offer(ServerProgram Program, ServerListing Listing, Dictionary<string, KnownModel> Models);
}
