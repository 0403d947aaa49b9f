using System.ComponentModel;

namespace Router.Api.Http.OpenApi;

public sealed record UsageReport(
    [property: Description("The first day, in UTC.")] DateOnly From, [property: Description("The last day, in UTC.")] DateOnly To,
    [property: Description("By day, key and model.")] IReadOnlyList<UsageRow> Data);

public sealed record UsageRow(
    DateOnly Day,
    [property: Description("The key's name, or `machine NAME` for a door. Null without a key.")] string? Key,
    [property: Description("The listed name of what the request asked for.")] string Model,
    long Requests, long PromptTokens, long CompletionTokens,
    [property: Description("Tells a key from an earlier one of its name.")] string User);
