namespace Router.Api.Http;

/// <summary>Names what a request has set in vain, on every API: <c>x-mesh-warning: ignored: n_keep, options.num_gpu</c>.</summary>
internal static class WarningHeader
{
    public const string Name = "x-mesh-warning";

    private const string Start = "ignored: ", Separator = ", ", More = "...";

    /// <summary>Proxies give all headers of a response as little as 4 KiB.</summary>
    private const int MaxLength = 1024, MaxFieldLength = 64;

    /// <param name="fields">Their paths. Clients chose them, so they are percent-encoded.</param>
    public static void Add(IHeaderDictionary headers, IEnumerable<string> fields)
    {
        if (headers.IsReadOnly)
            return;
        List<string> named = headers[Name] is [{ } earlier] ? [.. earlier[Start.Length..].Split(Separator)] : [];
        foreach (var field in fields.TakeWhile(_ => named is not [.., More]))
        {
            var shown = Uri.EscapeDataString(field.Length <= MaxFieldLength ? field : field[..MaxFieldLength]);
            if (shown.Length > 0 && shown != More && !named.Contains(shown))
                named.Add(Start.Length + named.Append(shown).Sum(one => one.Length + Separator.Length) + More.Length <= MaxLength ? shown : More);
        }
        if (named.Count > 0)
            headers[Name] = Start + string.Join(Separator, named);
    }
}
