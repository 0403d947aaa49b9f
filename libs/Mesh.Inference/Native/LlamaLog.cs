using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Extensions.Logging;

namespace Mesh.Inference.Native;

/// <summary>llama.cpp logs process-wide, from any thread; the last logger given gets warnings and errors, everything at Trace.</summary>
internal static unsafe partial class LlamaLog
{
    private const int Warning = 3;
    private const int Error = 4;
    private const int Continuation = 5;
    private const int MaxErrors = 3, MaxErrorLength = 400;
    private static readonly Lock Gate = new();
    private static readonly StringBuilder Line = new();
    private static int s_level;
    private static volatile ILogger? s_logger;

    /// <summary>Of this thread: other threads load and decode at the same time.</summary>
    [ThreadStatic]
    private static List<string>? t_errors;

    /// <summary>How many failed command buffers Metal has reported on this thread. Their own decode still returns success.</summary>
    [field: ThreadStatic]
    public static int GpuFailures { get; private set; }

    public static ILogger? Logger { get => s_logger; set => s_logger = value; }

    /// <summary>This thread's first errors since it last asked, to explain a call that only says it failed. The first names the cause, and later ones what it broke.</summary>
    public static string? TakeErrors()
    {
        (var errors, t_errors) = (t_errors, null);
        return errors is null ? null : string.Join("; ", errors.Where((line, i) => i == 0 || !line.EndsWith("failed to load model", StringComparison.Ordinal)));
    }

    public static delegate* unmanaged[Cdecl]<int, nint, nint, void> Callback => &Receive;

    public static void Install() => llama_log_set(Callback, 0);

    /// <summary>A decode that this process itself aborted, since nobody waits for it any more, is an error to llama.cpp only (GGML_STATUS_ABORTED is 1, llama_decode's 2).</summary>
    internal static bool IsAbort(string line) =>
        line.EndsWith("compute_async failed with error 1", StringComparison.Ordinal) || line.EndsWith("compute status: 1", StringComparison.Ordinal)
        || line.EndsWith("failed to decode, ret = 2", StringComparison.Ordinal);

    /// <summary>Most of its warnings are hints for its own command line. Those that announce worse answers are for people.</summary>
    internal static LogLevel SeverityOf(int level, ReadOnlySpan<byte> text) => level switch
    {
        Error => LogLevel.Warning,
        Warning => text.IndexOf("degraded"u8) >= 0 || text.IndexOf("DEGRADED"u8) >= 0 ? LogLevel.Warning : LogLevel.Debug,
        _ => LogLevel.Trace,
    };

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void Receive(int level, nint text, nint user)
    {
        try
        {
            lock (Gate)
            {
                if (level != Continuation)
                    s_level = level;
                var severity = SeverityOf(s_level, MemoryMarshal.CreateReadOnlySpanFromNullTerminated((byte*)text));
                // It has much to say while it decodes: what nobody reads must cost nothing.
                if (s_level != Error && s_logger?.IsEnabled(severity) is not true)
                {
                    Line.Clear();
                    return;
                }
                Line.Append(LlamaLibrary.Text(text));
                if (Line.Length == 0 || Line[^1] != '\n')
                    return;
                var line = Line.ToString().TrimEnd();
                Line.Clear();
                if (s_level == Error && line.Contains("error: command buffer", StringComparison.Ordinal))
                    GpuFailures++;
                if (s_level == Error && line.Length > 0 && (t_errors ??= []).Count < MaxErrors)
                    t_errors.Add(string.Concat(line.TrimEnd('.').Take(MaxErrorLength).Select(letter => char.IsControl(letter) ? ' ' : letter)));
                if (s_logger is { } logger && line.Length > 0)
                    Write(logger, IsAbort(line) ? LogLevel.Debug : severity, line);
            }
        }
        catch (Exception)
        {
            // An exception must not cross into native code; a lost log line may.
        }
    }

    [LoggerMessage(EventId = 1, Message = "llama.cpp: {Line}")]
    private static partial void Write(ILogger logger, LogLevel level, string line);

    [LibraryImport(LlamaLibrary.Name)]
    private static partial void llama_log_set(delegate* unmanaged[Cdecl]<int, nint, nint, void> callback, nint user);
}
