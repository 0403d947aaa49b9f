using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using Mesh.Contracts.Images;
using Mesh.Contracts.Requests;
using Mesh.Platform.Processes;
using Mesh.Store;
using Microsoft.Extensions.Caching.Memory;

namespace Mesh.Features.Images;

/// <summary>Has a child process convert each image once, though clients send it again with every turn. Safe for concurrent use.</summary>
public sealed partial class ImageConverter(TimeProvider time, ILogger<ImageConverter> log) : IDisposable
{
    public const string Command = "convert-image";

    private const int BrokenFile = 2, EntryBytes = 1024;
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2), KeptFor = TimeSpan.FromMinutes(30);

    private readonly MemoryCache _known = new(new MemoryCacheOptions { SizeLimit = ImageLimits.RequestBytes });

    /// <summary>A large picture takes hundreds of megabytes.</summary>
    private readonly SemaphoreSlim _children = new(2);

    /// <inheritdoc cref="IImageLoader.ConvertAsync"/>
    public async Task<ReadOnlyMemory<byte>> ConvertAsync(ImageFile file, int maxPixels, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(Timeout, time);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            var (isBroken, output) = await _known.GetOrCreateAsync((file.Hash, maxPixels), async entry =>
            {
                var result = await RunAsync(file, maxPixels, stop.Token);
                (entry.Size, entry.SlidingExpiration) = (EntryBytes + result.Output.Length, KeptFor);
                return result;
            });
            return isBroken ? throw new ImageException(Encoding.UTF8.GetString(output)) : output.Length > 0 ? output : file.Bytes;
        }
        catch (Exception fault) when (fault is IOException or Win32Exception or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            LogFailed(fault.Message);
            return file.Bytes;
        }
    }

    public void Dispose()
    {
        _known.Dispose();
        _children.Dispose();
    }

    private async Task<(bool IsBroken, byte[] Output)> RunAsync(ImageFile file, int maxPixels, CancellationToken cancellationToken)
    {
        var start = ChildRun.Own(RouterFiles.Program, Command, $"{maxPixels}");
        (start.RedirectStandardInput, start.RedirectStandardOutput, start.RedirectStandardError, start.CreateNoWindow) = (true, true, true, true);
        // A process that is killed leaves its diagnostic sockets behind.
        start.Environment["DOTNET_EnableDiagnostics"] = "0";
        await _children.WaitAsync(cancellationToken);
        try
        {
            using var child = Process.Start(start)!;
            using var stop = cancellationToken.Register(child.Kill);
            // What a decoder prints may quote the file, so it is read and dropped.
            child.BeginErrorReadLine();
            await using (var input = child.StandardInput.BaseStream)
                await input.WriteAsync(file.Bytes, CancellationToken.None);
            using var output = new MemoryStream();
            await using (var pipe = child.StandardOutput.BaseStream)
                await pipe.CopyToAsync(output, CancellationToken.None);
            await child.WaitForExitAsync(cancellationToken);
            return child.ExitCode is 0 or BrokenFile ? (child.ExitCode == BrokenFile, output.ToArray())
                : throw new IOException($"Its exit code is {child.ExitCode}.");
        }
        finally
        {
            _children.Release();
        }
    }

    [LoggerMessage(LogLevel.Warning, "The image decoder failed, so a server gets an image in its own format and size: {Reason}")]
    private partial void LogFailed(string reason);
}
