namespace Mesh.Store;

/// <summary>Files that the <c>mesh</c> command must know too.</summary>
public static class RouterFiles
{
    /// <summary>The router's program, which it starts again to check a tokenizer or to convert an image.</summary>
    public const string Program = "Router.Api";
}
