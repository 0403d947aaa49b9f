using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Mesh.Governance.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Mesh.Testing;

/// <summary>Connects what changes in a test's process to <see cref="Signals"/>.</summary>
public static class SignalSources
{
    public static void EnqueueAndRaise<T>(this ConcurrentQueue<T> queue, T item)
    {
        queue.Enqueue(item);
        Signals.Raise();
    }

    public static async Task UntilCancelledAsync(this CancellationToken token, [CallerArgumentExpression(nameof(token))] string what = "")
    {
        await using (token.Register(Signals.Raise))
            await Signals.UntilAsync(() => token.IsCancellationRequested, $"{what} is cancelled");
    }

    /// <summary>Also looks after each change of the node.</summary>
    public static Task UntilAsync(
        this IMeshNode node, Func<bool> holds, [CallerArgumentExpression(nameof(holds))] string what = "", Func<string>? seen = null) =>
        Signals.UntilAsync(holds, what, () => node.WaitForChangeAsync(node.Revision, default), seen);

    /// <summary>Each line that this class logs raises a signal, at any level, and goes nowhere else.</summary>
    public static IServiceCollection RaiseOnLogOf<T>(this IServiceCollection services) => services.AddSingleton<ILogger<T>, Log<T>>();

    /// <summary>Until it is disposed, each change in a folder, or in one that is below it now, raises a signal.</summary>
    public static IDisposable Watch(string folder)
    {
        var watcher = new FileSystemWatcher(folder) { IncludeSubdirectories = true };
        watcher.Created += Raise;
        watcher.Changed += Raise;
        watcher.Renamed += Raise;
        watcher.Deleted += Raise;
        watcher.Error += Raise;
        watcher.EnableRaisingEvents = true;
        return watcher;

        static void Raise(object? sender, EventArgs change) => Signals.Raise();
    }

    private sealed class Log<T> : ILogger<T>
    {
        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        void ILogger.Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Signals.Raise();
    }
}
