namespace Mesh.Servers.Wire;

/// <summary>How long a server may take, and how much it may send.</summary>
internal static class ServerLimits
{
    public const int MaxLineBytes = 4 << 20, MaxReplyBytes = 16 << 20, MaxErrorBytes = 64 << 10, MaxErrorLength = 500;
    public const int MaxAnswerLength = 32 << 20, MaxTokenBytes = 1024, MaxAlternatives = 20, MaxCalls = 256, MaxDimensions = 16_384, MaxTokenCount = 1 << 26;

    /// <summary>One token can end the reasoning, and begin a text, a call and its arguments.</summary>
    public const int MaxPiecesPerToken = 4;

    /// <summary>So many of the longest vectors fit in one reply.</summary>
    public const int MaxTextsPerRequest = 32;

    public static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(4), ListTimeout = TimeSpan.FromSeconds(20), UnloadTimeout = TimeSpan.FromMinutes(1);

    /// <summary>The server may have to load the model and read a long prompt.</summary>
    public static readonly TimeSpan FirstPieceTimeout = TimeSpan.FromMinutes(10);

    public static readonly TimeSpan PieceTimeout = TimeSpan.FromMinutes(2), HeldCallTimeout = TimeSpan.FromMinutes(10);

    /// <summary>An answer that stays slower than this for each piece is ended.</summary>
    public static readonly TimeSpan MaxMeanPause = TimeSpan.FromSeconds(5);
}
