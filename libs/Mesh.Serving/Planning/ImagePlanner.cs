using System.Collections.Concurrent;
using Mesh.Chat.Turns;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Images;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.Experts;
using Mesh.Pools;
using Mesh.Serving.Requests;

namespace Mesh.Serving.Planning;

/// <summary>
/// Gives the images of a request their tokens, or plain files for a model that takes none. An earlier image that cannot be read becomes a note.
/// Only an expert's encoder knows the tokens, so the model is loaded first. No projector runs yet, so a broken file or a prompt that is
/// too long is refused before the long work begins. Safe for concurrent use.
/// </summary>
/// <param name="maxImageTokens">See <see cref="ImageBudget"/>.</param>
internal sealed class ImagePlanner(IImageLoader loader, int? maxImageTokens, TimeProvider time)
{
    private const int MaxReplicas = 3, MaxKnownTokens = 4 << 20;
    private const string TooLarge = "As PNG or JPEG files, the request's images are too large together.";

    /// <summary>The tokens of earlier turns' images. Only trusted replicas add to it.</summary>
    private readonly ConcurrentDictionary<(string Models, string Hash, int MaxTokens), int[]> _known = [];
    private int _knownTokens;

    /// <param name="readers">Gets the replicas that were given an image.</param>
    /// <exception cref="ApiException">An image is refused, or no expert could read it.</exception>
    public async Task<(AnswerInput Input, IReadOnlyList<ImageFile> Files)> PlanAsync(
        AnswerInput input, ModelLease model, ISet<ExpertPeer> readers, RequestOrigin? origin, CancellationToken cancellationToken)
    {
        var loaded = await LoadAsync(input, origin, cancellationToken);
        await model.LoadAsync(0, 0, cancellationToken);
        var (parts, bytes, next) = (input.Images.ToArray(), 0L, 0);
        // As in the loader, the limit leaves out the oldest.
        foreach (var i in Enumerable.Range(0, parts.Length).OrderBy(i => parts[i].IsInQuestion ? int.MinValue : -i))
            parts[i] = loaded[i].File is { } file ? await ReadAsync(file, parts[i]) : LeftOut(parts[i], loaded[i].Fault!);
        input = input.WithImages(_ => parts[next++]);
        ImageFile[] files = [.. loaded.Where((_, i) => parts[i].Source is not InvalidImage).Select(one => one.File!)];
        return (input is AnswerInput.Chat chat ? chat with { Turns = [.. chat.Turns.Select(Attachments.WithoutInvalidImages)] } : input, files);

        async Task<ImagePart> ReadAsync(ImageFile file, ImagePart part)
        {
            try
            {
                if (model.Tokenizer is not null)
                    return await model.DespiteRestartsAsync(() => TokenizeAsync(file, part, model, readers, cancellationToken), cancellationToken);
                var plain = await loader.ConvertAsync(file, ImageBudget.PixelsOf(part.Detail, maxImageTokens), cancellationToken);
                return (bytes += plain.Length) <= ImageLimits.RequestBytes ? part with { Tokens = [], Converted = plain }
                    : part.IsInQuestion ? throw new ImageException(TooLarge) : LeftOut(part, TooLarge);
            }
            catch (ImageException fault)
            {
                // A replica's own words must not get into the prompt.
                return fault.IsInvalid && !part.IsInQuestion ? LeftOut(part, "Its file is broken or cut off.")
                    : throw ErrorOf(fault, part.Source.Path);
            }
        }

        static ImagePart LeftOut(ImagePart part, string reason) => part with { Source = new InvalidImage(part.Source.Path, reason) };
    }

    /// <summary>The input keeps its files, so a later call downloads nothing.</summary>
    /// <exception cref="ApiException">An image is refused.</exception>
    public Task<IReadOnlyList<LoadedImage>> LoadAsync(AnswerInput input, RequestOrigin? origin, CancellationToken cancellationToken) =>
        loader.LoadAsync([.. input.Images], origin?.ReserveBytes, cancellationToken);

    /// <param name="path">The request's field.</param>
    public static ApiException ErrorOf(ImageException fault, string path) => fault.IsInvalid
        ? ApiErrors.InvalidImage(path, fault.Message)
        : new(ErrorKind.Internal, fault.Message, code: "image_encoder_failed");

    private async Task<ImagePart> TokenizeAsync(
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
