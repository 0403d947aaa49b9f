namespace Mesh.Door;

/// <summary>The newest answers that this machine writes without a reader. The home does not know them. Safe for concurrent use.</summary>
internal sealed class LocalAnswers
{
    /// <summary>A router names such an answer in this header.</summary>
    public const string Header = "x-mesh-answer";

    private const int MaxCount = 1024;

    private readonly Queue<string> _ids = [];

    public bool AreAskedBy(HttpRequest request)
    {
        if (!request.Path.StartsWithSegments("/v1/responses", out var rest) && !request.Path.StartsWithSegments("/mesh/answers", out rest))
            return false;
        lock (_ids)
            return rest.Value?.Split('/') is [_, var id, ..] && _ids.Contains(id);
    }

    /// <summary>Before the local router gets a request.</summary>
    public void Watch(HttpResponse response) => response.OnStarting(() =>
    {
        lock (_ids)
        {
            if (response.Headers[Header] is [{ } id] && !_ids.Contains(id))
                _ids.Enqueue(id);
            if (_ids.Count > MaxCount)
                _ids.Dequeue();
        }
        return Task.CompletedTask;
    });
}
