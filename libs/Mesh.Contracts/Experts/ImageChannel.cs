using System.Runtime.CompilerServices;
using Mesh.Contracts.Images;
using Mesh.Contracts.Steps;

namespace Mesh.Contracts.Experts;

/// <summary>An image of a prompt.</summary>
/// <param name="Tokens">See <see cref="StepReply.ImageTokens"/>.</param>
/// <param name="MaxTokens">The limit under which they were made.</param>
public sealed record PromptImage(ImageFile File, int[] Tokens, int MaxTokens = ImageTokenLimits.Max);

/// <summary>
/// A channel for the steps of a prompt with images. The expert asks for an image when it comes to cells that it has not cached, and only then is the image sent and encoded.
/// So a later turn costs nothing, and any replica can take over.
/// </summary>
public sealed class ImageChannel(IExpertChannel channel, IReadOnlyList<PromptImage> images) : IExpertChannel
{
    /// <summary>An expert may drop an image for those of others before it has used it.</summary>
    private const int MaxTries = 4;

    /// <summary>A channel carries one file at a time. Many half files would push each other out of the expert's cache.</summary>
    private static readonly ConditionalWeakTable<IExpertChannel, SemaphoreSlim> Uploads = [];

    public ExpertId Expert => channel.Expert;

    /// <summary>The tokens that stand for an image. The caller must check them: they are the expert's word.</summary>
    /// <exception cref="ImageException">The file is broken, or the encoder failed.</exception>
    /// <exception cref="ExpertUnreachableException">The expert is gone, or takes no image now.</exception>
    public static Task<int[]> TokenizeAsync(IExpertChannel channel, ImageFile file, int maxTokens, CancellationToken cancellationToken) =>
        AskAsync(channel, ImageAction.Tokenize, file, maxTokens, cancellationToken);

    /// <exception cref="ImageException">The expert cannot encode an image.</exception>
    /// <inheritdoc/>
    public ValueTask StepAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken) =>
        ImageCells.End(request.Tokens) == 0 ? channel.StepAsync(request, reply, cancellationToken) : StepWithImagesAsync(request, reply, cancellationToken);

    public void Release(SessionId session) => channel.Release(session);

    private async ValueTask StepWithImagesAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken)
    {
        for (var tries = 0; ; tries++)
        {
            await channel.StepAsync(request, reply, cancellationToken);
            if (reply.Status != StepStatus.NeedImage)
                return;
            if (tries == MaxTries * images.Count || Find(request.Tokens, reply.NeedFrom - request.Position) is not { } image)
                throw Dropped(channel);
            if (!(await AskAsync(channel, ImageAction.Encode, image.File, image.MaxTokens, cancellationToken)).SequenceEqual(image.Tokens))
                throw new ImageException(
                    $"'{Expert}' and another replica tokenize this image differently. Give both the same release and Mesh__Inference__BatchTokens.", isInvalid: false);
        }
    }

    private PromptImage? Find(ReadOnlySpan<int> tokens, int index)
    {
        if ((uint)index >= (uint)tokens.Length || !ImageCells.IsCell(tokens[index]))
            return null;
        foreach (var image in images)
            if (image.Tokens.IndexOf(tokens[index]) is >= 0 and var start && tokens[index..].StartsWith(image.Tokens.AsSpan(start..ImageCells.End(image.Tokens))))
                return image;
        return null;
    }

    /// <summary>In a session of its own, whose end stops the encoder.</summary>
    private static async Task<int[]> AskAsync(
        IExpertChannel channel, ImageAction action, ImageFile file, int maxTokens, CancellationToken cancellationToken)
    {
        file = file.WithoutMetadata;
        var (request, reply, session) = (new StepRequest(), new StepReply(), SessionId.New());
        var question = new ImageStep(action, file.Hash, file.Bytes.Length) { MaxTokens = maxTokens };
        var uploads = Uploads.GetValue(channel, _ => new(1));
        try
        {
            await SendAsync(question);
            while (LacksFile())
                await UploadAndAskAsync();
        }
        finally
        {
            channel.Release(session);
        }
        return reply.Status switch
        {
            StepStatus.ImageReady => reply.ImageTokens,
            StepStatus.ImageInvalid or StepStatus.ImageFailed => throw new ImageException(reply.ImageFault, reply.Status == StepStatus.ImageInvalid),
            StepStatus.NeedImage => throw Dropped(channel),
            var other => throw new ExpertUnreachableException(channel.Expert, $"It answered '{other}' to an image."),
        };

        ValueTask SendAsync(ImageStep step)
        {
            request.Reset(session, request.Turn + 1, 0);
            request.Image = step;
            return channel.StepAsync(request, reply, cancellationToken);
        }

        bool LacksFile() => reply.Status == StepStatus.NeedImage && request.Turn < MaxTries * (question.Pieces + 1);

        async Task UploadAndAskAsync()
        {
            Task asking;
            await uploads.WaitAsync(cancellationToken);
            try
            {
                while (LacksFile() && reply.NeedFrom is var piece && piece < question.Pieces)
                    await SendAsync(question with { Action = ImageAction.Upload, Piece = piece, Bytes = file.Bytes.Slice(piece * ImageStep.PieceBytes, question.BytesOf(piece)) });
                // The question goes ahead of the next file, and keeps this one while it waits for the encoder.
                asking = SendAsync(question).AsTask();
            }
            finally
            {
                uploads.Release();
            }
            await asking;
        }
    }

    private static ImageException Dropped(IExpertChannel channel) => new($"'{channel.Expert}' has no room for the image now. Please try again later.", isInvalid: false);
}
