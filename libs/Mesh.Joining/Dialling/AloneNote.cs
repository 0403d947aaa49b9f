using Mesh.Platform.Files;

namespace Mesh.Joining.Dialling;

/// <summary>Why a machine has no connection to its home, for the commands on its computer (format 34). It counts only while the machine runs.</summary>
/// <param name="folder">The machine's.</param>
public sealed class AloneNote(string folder)
{
    private readonly Lock _gate = new();
    private readonly HashSet<string> _connected = [];
    private string? _written = "";

    /// <returns>Null: it is connected.</returns>
    public static string? Read(string folder) => BestEffort.Try(() => File.ReadAllText(FileIn(folder))) is { Length: > 0 } why ? why : null;

    internal void OnConnected(string address)
    {
        lock (_gate)
        {
            _connected.Add(address);
            Write(null);
        }
    }

    internal void OnLost(string address)
    {
        lock (_gate)
        {
            _connected.Remove(address);
            OnFailed($"The connection to {address} was lost.");
        }
    }

    internal void OnFailed(string why)
    {
        lock (_gate)
            if (_connected.Count == 0)
                Write(why);
    }

    private static string FileIn(string folder) => Path.Combine(folder, "why-alone");

    /// <summary>A full disk must not stop the machine.</summary>
    private void Write(string? why) => BestEffort.Try(() =>
    {
        if (why == _written)
            return null;
        if (why is null)
            File.Delete(FileIn(folder));
        else
            DurableFile.Write(FileIn(folder), System.Text.Encoding.UTF8.GetBytes(why));
        return _written = why;
    });
}
