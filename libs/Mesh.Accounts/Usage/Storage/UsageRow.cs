using System.ComponentModel;

namespace Mesh.Accounts.Usage.Storage;

public sealed record UsageRow(
    DateOnly Day,
    [property: Description("The key's name, or `machine NAME` for a door. Null without a key.")] string? Key,
    [property: Description("The listed name of what the request asked for.")] string Model,
    long Requests, long PromptTokens, long CompletionTokens,
    [property: Description("Tells a key from an earlier one of its name.")] string User);
