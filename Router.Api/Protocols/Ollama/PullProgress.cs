using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Router.Api.Http.Json;
using Router.Api.Http.Sending;

namespace Router.Api.Protocols.Ollama;

/// <summary>What the client of a pull reads: a line for each step, or without streaming only the last one.</summary>
internal static class PullProgress
{
    /// <param name="pull">Tells each step of its download to its argument. It may return a note, which becomes a status line.</param>
    public static async Task SendAsync(
        HttpContext context, AnswerBuffers buffers, string name, bool streams, Func<Func<Download, Task>, Task<string?>> pull)
    {
        if (!streams)
        {
            await pull(_ => Task.CompletedTask);
            await SendSuccessAsync(context);
            return;
        }
        // Clients keep one progress bar for each digest. The file's own is known only to the worker.
        var digest = OllamaModels.Digest(name);
        using var answer = buffers.Bounded(new HttpChannel(context), EventStream.LinesType, CancellationToken.None);
        using var lines = new EventStream(answer.Writer, EventStream.LinesType);
        var sending = answer.SendAsync();
        try
        {
            var note = await pull(download =>
                LineAsync(json => Write(json, download.Total == 0 ? "pulling manifest" : $"pulling {digest[..12]}", download, digest)));
            if (note is not null)
                await LineAsync(json => Write(json, note));
            await LineAsync(json => Write(json, "success"));
        }
        catch (ApiException error) when (!lines.IsEmpty)
        {
            await LineAsync(json => OllamaErrors.Write(json, error));
        }
        finally
        {
            await answer.Writer.CompleteAsync();
            await sending;
        }

        async Task LineAsync(Action<Utf8JsonWriter> write)
        {
            write(lines.Begin());
            lines.End();
            await lines.FlushAsync(answer.ReaderGone);
        }
    }

    public static async Task SendSuccessAsync(HttpContext context) => await context.SendJsonAsync(json => Write(json, "success"));

    private static void Write(Utf8JsonWriter json, string status, Download? download = null, string? digest = null)
    {
        json.WriteStartObject();
        json.WriteString("status"u8, status);
        if (download is { Total: > 0 })
        {
            json.WriteString("digest"u8, $"sha256:{digest}");
            json.WriteNumber("total"u8, download.Total);
            json.WriteNumber("completed"u8, download.Done);
        }
        json.WriteEndObject();
    }
}
