using Mesh.Platform.Catalog;

namespace Mesh.Joining.Local;

/// <summary>
/// Shortens what a machine says while it has fetched the six bundled models, which go at the home's first pull.
/// The first of them speaks for all. A line with a reason is a fault, and is always said.
/// </summary>
internal sealed class BundledSummary(Func<IReadOnlyList<MachineModel>> models, Action<string> say)
{
    private int _isSaid;

    public void Say(string line)
    {
        if (line.Contains(": ", StringComparison.Ordinal) || !Others().Intersect(line.Split(' ')).Any())
            say(line);
        else if (Interlocked.Exchange(ref _isSaid, 1) == 0)
            say("The mesh has only its six bundled models, which go at its first `mesh pull`. One is reported here, and `mesh ps` shows all.");
    }

    /// <summary>Their names in the mesh.</summary>
    private IEnumerable<string> Others()
    {
        MachineModel[] fetched = [.. models().Where(model => model is { Origin: ModelOrigin.Fetched, Replica: not null })];
        var bundled = BundledModels.In(new([.. fetched.Select(model => model.Spec)], []) { Folders = [[.. fetched.Select(model => model.Spec.Id)]] });
        return fetched.Where(model => bundled.Contains(model.Spec)).Select(model => model.Replica!.Value.Value).Order(StringComparer.Ordinal).Skip(1);
    }
}
