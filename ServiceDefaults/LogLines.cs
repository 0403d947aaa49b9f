using Mesh.Platform.Status;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;

namespace ServiceDefaults;

/// <summary>One line an entry: time, level, message. Who said it is told only of others than the mesh's own parts, whose messages say it themselves.</summary>
internal sealed class LogLines(TimeProvider time) : ConsoleFormatter(FormatterName)
{
    public const string FormatterName = "lines";
    private static readonly string[] Foreign = ["Microsoft.", "System.", "Dapr.", "Grpc.", "Polly"];

    public override void Write<TState>(in LogEntry<TState> entry, IExternalScopeProvider? scopes, TextWriter output)
    {
        // A start that failed by a setting says so itself, in one line.
        if (entry.Exception is { } start && entry.Category.StartsWith("Microsoft.Extensions.Hosting.", StringComparison.Ordinal) && SettingFault.Lines(start) is not null)
            return;
        var message = entry.Formatter(entry.State, entry.Exception);
        output.Write($"{time.GetLocalNow():HH:mm:ss.fff} {Level(entry.LogLevel)}: ");
        var category = entry.Category;
        if (Foreign.Any(prefix => category.StartsWith(prefix, StringComparison.Ordinal)))
            output.Write($"{category}: ");
        output.Write(OneLine(message));
        if (entry.Exception is { } fault)
            output.Write($" {OneLine(fault.ToString())}");
        // By this a host recognizes a warning that repeats with other values.
        if (StatusLine.IsWanted && entry.LogLevel >= LogLevel.Warning)
            output.Write($" [{category[(category.LastIndexOf('.') + 1)..]}.{entry.EventId.Name ?? $"{entry.EventId.Id}"}]");
        output.Write(Environment.NewLine);
    }

    private static string OneLine(string text) => PlainText.OfLines(text.ReplaceLineEndings(" "));

    private static string Level(LogLevel level) => level switch
    {
        LogLevel.Trace => "trce",
        LogLevel.Debug => "dbug",
        LogLevel.Information => "info",
        LogLevel.Warning => "warn",
        LogLevel.Error => "fail",
        _ => "crit",
    };

    /// <summary>Hands the lines to a service's output instead of the console.</summary>
    internal sealed class Provider(LogLines lines, ServiceOutput output) : ILoggerProvider
    {
        public ILogger CreateLogger(string categoryName) => new Logger(categoryName, lines, output);

        public void Dispose()
        {
        }
    }

    private sealed class Logger(string category, LogLines lines, ServiceOutput output) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel != LogLevel.None;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            using var text = new StringWriter();
            lines.Write(new LogEntry<TState>(logLevel, category, eventId, state, exception, formatter), null, text);
            if (text.ToString().TrimEnd() is { Length: > 0 } line)
                output.WriteLine(line);
        }
    }
}
