using System.Buffers;
using Mesh.Contracts.Requests;
using Mesh.Governance.Http.Doors;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.RequestDecompression;

namespace Mesh.Door;

/// <summary>A request that the router behind the door can still get after the home has had it.</summary>
internal sealed class KeptRequest(HttpContext context, RequestDelegate router, IDoorMachine machine, DoorMemory.Share memory)
{
    public const int MaxBytes = 32 << 20;
    private const int ReadBytes = 4 << 10;

    /// <summary>What the router needs besides the headers that the home would get.</summary>
    private static readonly string[] HopHeaders = ["Host", "Content-Type", "Content-Length", "Content-Encoding", "Transfer-Encoding", "Expect"];

    /// <summary>The router's usual limit, which the door lifts for the home.</summary>
    private readonly long? _limit = context.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize;

    /// <summary>Null: it names none, or its body is not kept.</summary>
    private string? _model;

    /// <summary>Set by <see cref="KeepAsync"/>.</summary>
    public KeptBody Body { get; private set; } = null!;

    public bool IsOnlyHere => _model is not null && machine.IsOnlyHere(_model);

    /// <summary>Only the home can check an API key.</summary>
    private bool HasKey => DoorCaller.KeyOf(context.Request) is not null;

    public bool CanBeAnswered => Body.IsWhole && !HasKey && machine.CanAnswer(_model);

    /// <summary>Whether the home has no replica for it, while this machine has one that rests.</summary>
    /// <param name="code">Of the home's error.</param>
    public bool IsLeftToThisMachine(string? code) =>
        code is ApiErrors.NoneReady or "model_not_found" && Body.IsWhole && !HasKey && machine.WithholdsFromMesh(_model);

    /// <exception cref="IOException">The body is malformed or incomplete.</exception>
    public async Task KeepAsync()
    {
        var (request, encoding) = (context.Request, context.Request.Headers.ContentEncoding);
        var (bytes, isWhole) = await ReadAsync(request.Body, request.ContentLength);
        request.Body = Body = new(bytes, isWhole ? null : request.Body, request.ContentLength);
        if (!isWhole)
            return;
        try
        {
            await using var unpacked = context.RequestServices.GetRequiredService<IRequestDecompressionProvider>().GetDecompressionStream(context);
            var json = unpacked is null ? bytes : (await ReadAsync(unpacked, null)).Bytes;
            _model = AskedModel.Of(request, json.Span);
        }
        catch (Exception fault) when (fault is InvalidDataException or InvalidOperationException)   // gzip and deflate, Brotli
        {
            // The router says what is wrong with it.
        }
        (Body.Position, request.Headers["Content-Encoding"]) = (0, encoding);   // decompression removes the header
    }

    /// <summary>Calls the router, at most once. Its refusals name the cause: a halt, the policy, or something that only the home has.</summary>
    public async Task AnswerAsync(OwnDoorRequest call)
    {
        // The door does not notice the home's loss by a request that stays here.
        if (!call.IsAlone && !await machine.IsConnectedAsync(context.RequestAborted))
            call = call with { IsAlone = true };
        var headers = context.Request.Headers;
        foreach (var name in headers.Keys.Except(HopHeaders, StringComparer.OrdinalIgnoreCase).Where(name => !DoorTransform.Passes(name)).ToArray())
            headers.Remove(name);
        (Body.Position, Body.MaxRequestBodySize) = (0, _limit);
        context.Features.Set<IHttpMaxRequestBodySizeFeature>(Body);
        context.Features.Set(call);
        context.Response.Clear();
        if (call.IsAlone && machine.MayAnswerAlone)
            context.Response.Headers[AlonePolicy.Header] = "true";
        await router(context);
    }

    /// <summary>Adds the models that are only here to the home's response, if that is a list of models.</summary>
    public async Task AddModelsAsync(HttpResponseMessage home, CancellationToken cancellationToken)
    {
        if (!ModelLists.IsAskedBy(context.Request) || !home.IsSuccessStatusCode || !(machine.HasOwnModels || machine.WithholdsFromMesh(null)))
            return;
        await using var captured = new CapturedResponse(context);
        using var own = await captured.StartAsync(() => AnswerAsync(new(IsAlone: false)), cancellationToken);
        if (own.IsSuccessStatusCode)
            await ModelLists.MergeAsync(home, own, machine.IsOnlyHere, machine.WithholdsFromMesh(null), cancellationToken);
    }

    private async Task<(ReadOnlyMemory<byte> Bytes, bool IsWhole)> ReadAsync(Stream body, long? length)
    {
        if (length > MaxBytes || !memory.TryTake(length ?? 0))
            return default;
        var bytes = new ArrayBufferWriter<byte>((int)(length ?? ReadBytes) + 1);
        while (await body.ReadAsync(bytes.GetMemory(), context.RequestAborted) is > 0 and var read)
        {
            bytes.Advance(read);
            if (length is null && (bytes.WrittenCount > MaxBytes || !memory.TryTake(read)))
                return (bytes.WrittenMemory, false);
        }
        return (bytes.WrittenMemory, true);
    }
}
