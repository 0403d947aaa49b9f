namespace Mesh.Store;

/// <summary>
/// One kind of text that the router keeps of single answers or their questions. Each is a service, so the deletion of a chat misses none.
/// Calls throw <see cref="StateStoreException"/>, and repeating one does no harm.
/// </summary>
public interface IAnswerData
{
    /// <param name="owners">The ids of one user, the present one first.</param>
    /// <param name="answers">Ids of completions and of detached answers. Unknown ones are passed over.</param>
    Task ForgetAsync(IReadOnlyList<string> owners, IReadOnlySet<string> answers, CancellationToken cancellationToken);
}
