using System.Net.Sockets;
using System.Text.Json;

namespace Mesh.EndToEnd.Tests;

/// <summary>
/// A streamed answer that cannot end while its reader pauses: it is larger than all buffers between the token loop and the reader.
/// So what a test does during the pause happens in the middle of the answer, however fast the mesh and however slow the test is.
/// </summary>
internal sealed class LongAnswer : IDisposable
{
    private const int FirstTokens = 5;

    /// <summary>The router's read-ahead of 256 KiB, Kestrel's 64 KiB, and both sockets with room to spare.</summary>
    private const int MaxBufferedBytes = 512 << 10;

    private readonly HttpClient _client;
    private readonly IAsyncEnumerator<string> _lines;
    private readonly CancellationTokenSource _limit = new(TimeSpan.FromMinutes(5));
    private readonly int _length;
    private readonly System.Text.StringBuilder _text = new();
    private int _tokens;

    private LongAnswer(Uri router, int length, object request)
    {
        _length = length;
        _client = new(new SocketsHttpHandler { ConnectCallback = ConnectAsync }) { BaseAddress = router };
        _lines = _client.StreamAsync(request, cancellationToken: _limit.Token).GetAsyncEnumerator();
    }

    public string Text => _text.ToString();

    /// <summary>Of the expert that adds. Its tokens are short, so it needs more of them.</summary>
    public static Task<LongAnswer> BeginSumAsync(HttpClient router, string model) => BeginAsync(router, "What is 17 + 25?", model, length: 490);

    /// <summary>Reads the first tokens and pauses.</summary>
    public static async Task<LongAnswer> BeginAsync(HttpClient router, object question, string model = "mesh", int length = 440)
    {
        // The log probabilities and the trace make a token about 2 KB large.
        var answer = new LongAnswer(router.BaseAddress!, length, new
        {
            model,
            messages = new[] { new { role = "user", content = question } },
            temperature = 0,
            max_tokens = length,
            ignore_eos = true,
            logprobs = true,
            top_logprobs = 20,
            stream = true,
            mesh = new { trace = true },
        });
        while (answer._tokens < FirstTokens)
        {
            Assert.True(await answer._lines.MoveNextAsync(), "The answer ended at once.");
            answer.Count(answer._lines.Current);
        }
        return answer;
    }

    /// <summary>Reads the rest. It must be whole, and more than could have been made before the pause ended.</summary>
    public async Task FinishAsync()
    {
        var rest = await RestAsync();
        rest.ForEach(Count);
        Assert.Equal(("[DONE]", _length), (rest[^1], _tokens));
        var bytes = rest.Sum(line => line.Length);
        Assert.True(bytes > MaxBufferedBytes, $"Only {bytes} bytes came after the pause. The router may have made them all before.");
    }

    /// <summary>The data lines that were not read yet.</summary>
    public async Task<List<string>> RestAsync()
    {
        var rest = new List<string>();
        while (await _lines.MoveNextAsync())
            rest.Add(_lines.Current);
        return rest;
    }

    public void Dispose()
    {
        _client.Dispose();
        _limit.Dispose();
    }

    private void Count(string line)
    {
        _text.Append(RouterClient.Delta(line));   // fails on an error event
        if (line != "[DONE]" && JsonElement.Parse(line).TryGetProperty("mesh", out var trace) && trace.TryGetProperty("tokens", out var tokens))
            _tokens += tokens.GetArrayLength();
    }

    /// <summary>The kernel sizes the sender's buffer by the segment size, which on loopback would allow megabytes.</summary>
    private static async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellationToken)
    {
        const int MaxSegmentOption = 2, SegmentBytes = 1400;
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { ReceiveBufferSize = 16 << 10 };
        if (!OperatingSystem.IsWindows())
            socket.SetRawSocketOption((int)ProtocolType.Tcp, MaxSegmentOption, BitConverter.GetBytes(SegmentBytes));
        await socket.ConnectAsync(context.DnsEndPoint, cancellationToken);
        return new NetworkStream(socket, ownsSocket: true);
    }
}
