using Mesh.Hosting.Starting;
using Mesh.Hosting.Terminal;
using Microsoft.Extensions.Configuration;

namespace Mesh.Hosting.Tests.Terminal;

public sealed class WarningsTests
{
    private readonly Warnings _warnings = new("in the dashboard", TimeProvider.System);

    [Theory]
    [InlineData("10:00:00.000 info: Expert a is loaded", false, null)]
    [InlineData("10:00:00.000 warn: The disk [a] is full. [Folder.LogFull]", false, "warning: router: The disk [a] is full.")]
    [InlineData("10:00:00.000 fail: GET / failed System.Exception: Why.    at A.B() [Errors.LogDefect]", false, "error: router: GET / failed System.Exception: Why.")]
    [InlineData("10:00:00.000 crit: router is halted. [GovernedNode.LogHalted]", false, null)]
    [InlineData("10:00:00.000 warn: unix.gguf has 2 of 5 layers on the GPU. It is full. [unix.LogFewer]", false, null)]
    [InlineData("Unhandled exception. System.Exception: Why.", true, "error: router: Unhandled exception. System.Exception: Why.")]
    [InlineData("   at A.B()", true, null)]
    public void Warnings_and_errors_are_shown_once_and_without_a_stack_trace(string line, bool isError, string? shown)
    {
        Assert.Equal(shown, _warnings.Pick("router", line, isError));
        Assert.Null(_warnings.Pick("router", line, isError));
    }

    [Fact]
    public void A_warning_for_every_request_does_not_fill_the_terminal() =>
        Assert.Equal(5, Enumerable.Range(0, 100).Count(i => _warnings.Pick("router", $"10:00:00.000 warn: Response {i} is lost. [Store.LogLost]", isError: false) is not null));

    [Fact]
    public void Every_node_can_print_its_key() => Assert.All(["router", "worker-1", "worker-2", "governance"], node =>
        Assert.EndsWith($"{node}+1", _warnings.Pick(node, $"10:00:00.000 warn: No genesis for {node}+1 [GovernedNode.LogWaiting]", isError: false)));

    [Theory]
    [InlineData("--Mesh:Port=1", false, false), InlineData("--verbose", true, true), InlineData("--Logging:LogLevel:Default=Debug", false, true)]
    public void Logs_are_shown_with_verbose_and_to_a_user_who_sets_a_level(string argument, bool isVerbose, bool showsLogs) => Assert.Equal(
        new Verbosity(isVerbose, showsLogs), Verbosity.Read(new ConfigurationBuilder().AddCommandLine(Arguments.Read([argument, "--Mesh:Data=a"])).Build()));
}
