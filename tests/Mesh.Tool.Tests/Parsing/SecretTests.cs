using Mesh.Governance.Operations;
using Mesh.Tool.Tests.Governance;

namespace Mesh.Tool.Tests.Parsing;

/// <summary>A key in the place of a name, a reason or a text is refused before anything is sent.</summary>
public sealed class SecretTests : ServedTests
{
    private const string Secret = "sk-mesh-AbCdEfGhIjKlMnOpQrStUvWxYz0123456789AbCdEfG";

    [Theory]
    [InlineData("propose", "rate-limit", "60", "--for", Secret, "--reason", "x")]
    [InlineData("propose", "revoke-api-key", Secret, "--why", "x", "--reason", "x")]
    [InlineData("propose", "revoke-api-key", "ann", "--why", "she showed " + Secret, "--reason", "x")]
    [InlineData("propose", "restore-api-key", Secret, "--reason", "x")]
    [InlineData("propose", "suggest", "PRIVATE+KEY+ada+1a2b3c4d+AQ", "--reason", "x")]
    [InlineData("propose", "ensemble", "--k", "3", "--reason", Secret)]
    [InlineData("member", "revoke", Secret, "--reason", "x")]
    [InlineData("halt", "--yes", "--reason", Secret)]
    [InlineData("waiting", "--as", Secret)]
    [InlineData("keys", "new", Secret)]
    public async Task It_is_refused_before_anything_is_sent(params string[] arguments)
    {
        Server.Instead = request => throw new Xunit.Sdk.XunitException($"{request.Path} was asked.");
        var ran = await Cli.RunAsync([.. arguments, .. arguments[0] is "waiting" or "keys" ? Array.Empty<string>() : ["--as", "eve"]]);
        Assert.Equal((ExitCode.Usage, ""), (ran.Code, ran.Output));
        Assert.Contains("Nothing was sent", ran.Error);
        Assert.DoesNotContain("AbCdEf", ran.Error);
    }

    [Fact]
    public async Task A_reason_that_is_asked_for_holds_none_either()
    {
        var ran = await Cli.RunAsync([Secret], ["propose", "ensemble", "--k", "3", "--as", "eve", "--wait", "false"]);
        Assert.Equal(ExitCode.Refused, ran.Code);
        Assert.Empty(Mesh.State.Proposals);
    }

    /// <summary>Once the limited key's name was given as --api-key: what can only be a name still is.</summary>
    [Theory]
    [InlineData("ann", null, null, "ann")]
    [InlineData(Secret, null, Secret, null)]
    [InlineData(Secret, "ann", Secret, "ann")]
    public async Task The_callers_key_and_the_limited_ones_name_are_two_options(string given, string? limited, string? shown, string? named)
    {
        var headers = new List<string>();
        Server.Instead = request =>
        {
            headers.Add(request.Headers.Authorization.ToString());
            return null;
        };
        var hash = await ProposeAsync(["rate-limit", "60", "--api-key", given, .. limited is null ? Array.Empty<string>() : ["--for", limited]]);
        Assert.Equal(new SetRateLimit(60, named), Mesh.State.Proposals[hash].Act.Operation);
        Assert.All(headers, h => Assert.Equal(shown is null ? "" : "Bearer " + shown, h));
    }
}
