using System.Globalization;

namespace Router.Api.Http;

/// <summary>Tell on every API what the model has not read of a request.</summary>
internal static class LossHeaders
{
    public const string DroppedMessages = "x-mesh-dropped-messages", TruncatedInputs = "x-mesh-truncated-inputs";

    /// <summary>A count of 0 has no header.</summary>
    public static void Set(IHeaderDictionary headers, string name, int count) =>
        headers[name] = count > 0 ? count.ToString(CultureInfo.InvariantCulture) : null;
}
