using System.Diagnostics.Metrics;
using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Store.Settings;
using Microsoft.Extensions.Options;
using Router.Api.Http.Json;

namespace Router.Api.Http.Sending;

/// <summary>Makes the buffers between answers and their readers, and says how long those may take.</summary>
internal sealed partial class AnswerBuffers(IOptions<RouterOptions> options, TimeProvider time, IMeterFactory meters, ILogger<AnswerBuffers> log)
{
    private readonly Counter<long> _stalled = meters.Create("Mesh.Router").CreateCounter<long>(
        "mesh.router.stalled_readers", "{connection}", "Connections closed because the client stopped reading.");

    public TimeProvider Time => time;

    public TimeSpan ReaderTimeout => options.Value.ReaderTimeout;

    /// <summary>For an answer in the making: its writer waits while the reader is <see cref="RouterOptions.ReadAheadBytes"/> behind.</summary>
    public AnswerBuffer Bounded(IReplyChannel channel, string contentType, CancellationToken halted) =>
        new(channel, contentType, new(
            pauseWriterThreshold: options.Value.ReadAheadBytes, resumeWriterThreshold: options.Value.ReadAheadBytes / 2,
            useSynchronizationContext: false), this, halted);

    /// <summary>For an answer that is there already.</summary>
    public AnswerBuffer Whole(IReplyChannel channel, string contentType, CancellationToken halted) =>
        new(channel, contentType, new(pauseWriterThreshold: 0, useSynchronizationContext: false), this, halted);

    /// <summary>Sends a JSON document that is there already; nothing of it once the mesh is halted.</summary>
    /// <exception cref="ApiException">503: the mesh was halted before anything of it went out.</exception>
    public async Task SendWholeAsync(IReplyChannel channel, Action<Utf8JsonWriter> write, CancellationToken halted)
    {
        using var answer = Whole(channel, JsonResponse.ContentType, halted);
        using var json = Writers.Create(answer.Writer);
        write(json);
        json.Flush();
        await answer.Writer.CompleteAsync();
        await answer.SendAsync();
        answer.EndDocument();
    }

    public void OnStalled(IReplyChannel channel)
    {
        _stalled.Add(1);
        LogStalled(channel.Id, ReaderTimeout);
    }

    [LoggerMessage(LogLevel.Information, "The client of request {Request} read nothing for {Timeout}; closing the connection")]
    private partial void LogStalled(string request, TimeSpan timeout);
}
