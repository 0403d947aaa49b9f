using Mesh.Governance.Http.Certificates;
using Mesh.Governance.Http.Joining;

namespace Mesh.Joining.Dialling;

/// <summary>The highest <see cref="HomeNumber"/> that this machine has seen of its mesh. Safe for concurrent use.</summary>
internal sealed class NewestHome
{
    private readonly Lock _gate = new();
    private readonly string _path;
    private readonly Action<string> _say;
    private TaskCompletionSource _replaced = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private HomeNumber _number, _saved;
    private bool _isSaidRefused;

    /// <exception cref="InvalidDataException">The stored number is damaged.</exception>
    public NewestHome(MachineFolder folder, Action<string> say)
    {
        // Named after the authority: a mesh that has refused this machine must not keep it out of another.
        _path = Path.Combine(folder.Folder, "nodes", $"home-{folder.Joined.Authority}");
        _say = say;
        AtStart = _number = _saved = HomeNumber.Read(_path);
    }

    public HomeNumber AtStart { get; }

    /// <summary>The task completes when a newer home is seen.</summary>
    public (HomeNumber Number, Task Replaced) Current
    {
        get
        {
            lock (_gate)
                return (_number, _replaced.Task);
        }
    }

    /// <summary>Remembers a higher number, and refuses a lower one.</summary>
    /// <param name="shown">From a certificate that the mesh's authority has signed.</param>
    public bool Accepts(HomeNumber shown)
    {
        lock (_gate)
        {
            if (shown.Value < _number.Value)
            {
                if (!_isSaidRefused)
                    _say("An old home of this mesh is still running, and this machine refuses it. Stop it there with `mesh down`.");
                _isSaidRefused = true;
                return false;
            }
            var isNewer = shown.Value > _number.Value;
            if (isNewer)
            {
                _say("The mesh was restored from a backup. This machine refuses its earlier homes.");
                _replaced.SetResult();
                (_number, _replaced) = (shown, new(TaskCreationOptions.RunContinuationsAsynchronously));
            }
            try
            {
                if (_saved != _number)
                    _number.Write(_path);
                _saved = _number;
            }
            catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
            {
                if (isNewer)
                    _say($"That could not be stored, and is tried again with each connection: {fault.Message}");
            }
            return true;
        }
    }
}
