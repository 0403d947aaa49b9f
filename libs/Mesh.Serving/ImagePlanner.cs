using System.Collections.Concurrent;
using Mesh.Chat.Turns;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Images;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.Experts;
using Mesh.Pools;
using Mesh.Serving.Requests;

namespace Mesh.Serving;

/// <summary>
/// Gives the images of a request their tokens. Only an expert's encoder knows those, so the model is loaded first. No projector runs yet, so a broken file or a prompt
/// that is too long is refused before the long work begins. Safe for concurrent use.
/// </summary>
/// <param name="maxImageTokens">See <see cref="ImageBudget"/>.</param>
internal sealed class ImagePlanner(IImageLoader loader, int? maxImageTokens, TimeProvider time)
{
    private const int MaxReplicas = 3, MaxKnownTokens = 4 << 20;

    /// <summary>The tokens of earlier turns' images. Only trusted replicas add to it.</summary>
    private readonly ConcurrentDictionary<(string Models, string Hash, int MaxTokens), int[]> _known = [];
    private int _knownTokens;

    /// <param name="readers">Gets the replicas that were given an image.</param>
    /// <exception cref="ApiException">An image is refused, or no expert could read it.</exception>
    public async Task<(AnswerInput Input, IReadOnlyList<ImageFile> Files)> PlanAsync(
        AnswerInput input, ModelLease model, ISet<ExpertPeer> readers, CancellationToken cancellationToken)
    {
        var loaded = await LoadAsync(input, cancellationToken);
        await model.LoadAsync(0, 0, cancellationToken);
        var (planned, files) = (new Queue<ImagePart>(), new List<ImageFile>());
        foreach (var (part, (file, fault)) in input.Images.Zip(loaded))
        {
            var read = file is null ? null
                : model.Tokenizer is null ? part with { Tokens = [] } : await TokenizeAsync(file, part, model, readers, cancellationToken);
            // A replica's own words must not get into the prompt.
            planned.Enqueue(read ?? part with { Source = new InvalidImage(part.Source.Path, fault ?? "Its file is broken or cut off.") });
            if (read is not null)
                files.Add(file!);
        }
        input = input.WithImages(_ => planned.Dequeue());
        return (input is AnswerInput.Chat chat ? chat with { Turns = [.. chat.Turns.Select(Attachments.WithoutInvalidImages)] } : input, files);
    }

    /// <summary>The input keeps its files, so a later call downloads nothing.</summary>
    /// <exception cref="ApiException">An image is refused.</exception>
    public Task<IReadOnlyList<LoadedImage>> LoadAsync(AnswerInput input, CancellationToken cancellationToken) =>
        loader.LoadAsync([.. input.Images], cancellationToken);

    /// <param name="path">The request's field.</param>
    public static ApiException ErrorOf(ImageException fault, string path) => fault.IsInvalid
        ? ApiErrors.InvalidImage(path, fault.Message)
        : new(ErrorKind.Internal, fault.Message, code: "image_encoder_failed");

    /// <returns>Null: an earlier turn's file cannot be decoded.</returns>
    private async Task<ImagePart?> TokenizeAsync(
        ImageFile file, ImagePart part, ModelLease model, ISet<ExpertPeer> readers, CancellationToken cancellationToken)
    {
        var replicas = model.Pool.Experts.Peers.Where(model.Routing.Current.Experts.Admits).ToArray();
        var limit = ImageBudget.Of(part.Detail, maxImageTokens, Array.ConvertAll(replicas, peer => peer.Card.Projector?.ImageTokens));
        var key = (model.Wanted.Projector + model.RequireTokenizer().Fingerprint, file.Hash, limit);
        if (_known.TryGetValue(key, out var known))
            return part with { Tokens = known, MaxTokens = limit };
        var reason = "No expert that sees images is ready.";
        foreach (var replica in replicas.OrderBy(peer => (peer.IsUntrusted, peer.Backlog)).Take(MaxReplicas))
            try
            {
                readers.Add(replica);
                var tokens = await AskAsync(replica, file, limit, model, cancellationToken);
                if (!replica.IsUntrusted)
                    Remember(key, tokens);
                return part with { Tokens = tokens, MaxTokens = limit };
            }
            catch (ExpertUnreachableException fault)
            {
                reason = model.MaySpeak ? fault.Message : throw ApiErrors.Halted();
            }
            catch (ImageException fault)
            {
                return fault.IsInvalid && !part.IsInQuestion ? null : throw ErrorOf(fault, part.Source.Path);
            }
        throw ApiErrors.NoExperts(reason);
    }

    private async Task<int[]> AskAsync(ExpertPeer replica, ImageFile file, int limit, ModelLease model, CancellationToken cancellationToken)
    {
        // It may have to wait until another image is encoded.
        using var deadline = new CancellationTokenSource(ImageLimits.EncodeTimeout, time);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, deadline.Token, model.Pool.Queue.Shutdown.Over);
        using var load = replica.Load.Begin(time);
        try
        {
            var tokens = await ImageChannel.TokenizeAsync(replica.Channel, file, limit, stop.Token);
            return ImageCells.End(tokens) > 0 && ImageCells.IndexOfUnknown(tokens, model.RequireTokenizer().VocabularySize) < 0 ? tokens
                : throw new ExpertUnreachableException(replica.Replica.Name, "It gave invalid tokens for an image.");
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw model.StopReason ?? ApiErrors.NoExperts($"Expert '{replica.Id}' did not read an image within {ImageLimits.EncodeTimeout.TotalMinutes} minutes.");
        }
    }

    private void Remember((string, string, int) key, int[] tokens)
    {
        const int EntryTokens = 128;   // an entry and its key take as much memory
        if (Interlocked.Add(ref _knownTokens, tokens.Length + EntryTokens) > MaxKnownTokens)
        {
            _known.Clear();
            Volatile.Write(ref _knownTokens, 0);
        }
        _known[key] = tokens;
    }
}
