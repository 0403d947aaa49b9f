using System.ComponentModel;
using Mesh.Accounts.Usage.Storage;

namespace Router.Api.Http.OpenApi;

public sealed record UsageReport(
    [property: Description("The first day, in UTC.")] DateOnly From, [property: Description("The last day, in UTC.")] DateOnly To,
    [property: Description("By day, key and model.")] IReadOnlyList<UsageRow> Data);
