namespace Mesh.Contracts.Experts;

/// <summary>
/// Names of the expert's virtual actor. Its id is the <see cref="ExpertId"/>; arguments and results are JSON (non-remoting actor calls).
/// </summary>
public static class ExpertActorContract
{
    /// <summary>Dapr app id shared by all workers.</summary>
    public const string AppId = "expert-worker";

    public const string ActorType = "ExpertActor";

    /// <summary>The type that only the worker with this <see cref="WorkerProfile.Key"/> hosts. Its actors store nothing, so a worker that is gone leaves nothing behind.</summary>
    public static string ActorTypeOn(string worker) => $"{ActorType}-{worker}";

    /// <summary>As <see cref="ActorTypeOn"/>, for the experts of the machines that are connected to this gateway.</summary>
    public static string MachineActorTypeOn(string gateway) => $"MachineExpertActor-{gateway}";

    /// <summary><c>ExpertSpec -> ExpertStatus</c>. Stores the specification in actor state, starts loading, returns at once.</summary>
    public const string Configure = "ConfigureAsync";

    /// <summary><c>ExpertSpec -> ExpertStatus</c>. As <see cref="Configure"/>, but it only downloads the model and reads its header. A loaded expert stays loaded.</summary>
    public const string Inspect = "InspectAsync";

    /// <summary><c>() -> ExpertStatus</c>. Frees the model's memory unless it is answering. It is <see cref="ExpertState.Unloaded"/> only when the memory is free.</summary>
    public const string Unload = "UnloadAsync";

    /// <summary><c>int offset -> byte[]</c>: a <see cref="FilePiece"/> of the file that <see cref="ModelCard.TokenizerFile"/> names.</summary>
    public const string Tokenizer = "TokenizerAsync";

    /// <summary><c>() -> ExpertStatus</c>. It loads nothing: after a move, the expert is <see cref="ExpertState.Unloaded"/> until it is configured again.</summary>
    public const string Describe = "DescribeAsync";

    /// <summary><c>string routerName -> StreamAdmission</c>.</summary>
    public const string Admit = "AdmitAsync";

    /// <summary>
    /// <c>byte[] -> byte[]</c>: a batch of steps as <see cref="Steps.StepCodec"/> writes them, a reply for each that is done. Turns stay short: a step
    /// without a reply goes on, and the same request in a later batch fetches it.
    /// </summary>
    public const string Step = "StepAsync";

    /// <summary><c>byte[] -> ()</c>: the sessions that have ended, 8 bytes each (little-endian).</summary>
    public const string Release = "ReleaseAsync";

    /// <summary>
    /// <c>byte[] -> byte[]</c>: texts and their vectors as <see cref="EmbeddingCodec"/> writes them. Turns stay short: an empty answer means that it goes on, and
    /// the same texts asked again fetch it.
    /// </summary>
    public const string Embed = "EmbedAsync";

    /// <summary>
    /// <c>() -> string</c>: what the expert computes with, as one hash of its files and of the library; experts that agree in it give the same answers but for rounding. Empty while it is being
    /// found out.
    /// </summary>
    public const string Identify = "IdentifyAsync";

    /// <summary><c>() -> string</c>: its <see cref="ModelCard.Digest"/>. Empty while its files are being read.</summary>
    public const string Digest = "DigestAsync";

    /// <summary><c>DownloadOrder -> DownloadReport</c>: starts the order, or says how far it is. It needs no configured expert.</summary>
    /// <remarks>The caller repeats it until it is done. A worker cancels an order that is no longer repeated.</remarks>
    public const string Download = "DownloadAsync";

    /// <summary><c>string reason -> ()</c>: as <see cref="Retire"/>, and the machine that brought the expert is told why the mesh does not take it.</summary>
    public const string Reject = "RejectAsync";

    /// <summary><c>() -> ()</c>. Another actor has taken the expert over. Unless it is on the same worker, the model is unloaded when its last stream ends.</summary>
    public const string Leave = "LeaveAsync";

    /// <summary><c>() -> ()</c>. Forgets the specification and unloads the model.</summary>
    public const string Retire = "RetireAsync";
}
