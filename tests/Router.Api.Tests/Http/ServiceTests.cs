using System.Diagnostics;
using Mesh.Contracts.Settings;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using ServiceDefaults;

namespace Router.Api.Tests.Http;

public sealed class ServiceTests
{
    [Theory, Trait("Suite", "Full")]
    [InlineData("lamport", null, "is a folder")]
    [InlineData("halt.json", """{"halts": [null]}""", "'halts[0]' is null")]
    public async Task A_damaged_file_ends_the_start_with_one_line_that_names_it(string name, string? text, string cause)
    {
        using var data = new TemporaryFolder();
        var path = Path.Combine(Directory.CreateDirectory(Path.Combine(data.Path, "nodes", "router")).FullName, name);
        if (text is null)
            Directory.CreateDirectory(path);
        else
            File.WriteAllText(path, text);
        string[] arguments = [Path.Combine(AppContext.BaseDirectory, "Router.Api.dll"), $"--Mesh:Data={data.Path}", "--Mesh:Governance:Enabled=true", "--urls=http://127.0.0.1:0"];
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        using var process = Process.Start(new ProcessStartInfo("dotnet", arguments) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        using var kill = deadline.Token.Register(() => process.Kill());
        var said = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(deadline.Token), process.StandardError.ReadToEndAsync(deadline.Token));
        await process.WaitForExitAsync(deadline.Token);
        Assert.Equal(SettingException.ExitCode, process.ExitCode);
        Assert.StartsWith($"error: {path}", Assert.Single(said[1].TrimEnd().Split('\n')));
        Assert.Contains(cause, said[1]);
        Assert.DoesNotContain("Exception", said[0]);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_service_whose_background_work_fails_does_not_end_as_a_success(bool isFile)
    {
        Exception fault = isFile ? new InvalidDataException("A file of this test is damaged.") : new InvalidOperationException("A bug.");
        var service = new Service(builder => builder.Services.AddSingleton(fault).AddHostedService<Failing>(), _ => { });
        Assert.Equal(1, await service.RunAsync(["--urls=http://127.0.0.1:0"]).WaitAsync(TimeSpan.FromMinutes(2)));
    }

    [Theory, InlineData(false, 0), InlineData(true, 1)]
    public async Task Background_work_that_fails_during_a_stop_is_a_failure_only_if_a_file_is_at_fault(bool isFile, int exitCode)
    {
        Exception fault = isFile ? new IOException("The disk of this test is full.") : new HttpRequestException("The sidecar has gone too.");
        var service = new Service(builder => builder.Services.AddSingleton(fault).AddHostedService<FailingAtTheStop>(), _ => { });
        Assert.Equal(exitCode, await service.RunAsync(["--urls=http://127.0.0.1:0"]).WaitAsync(TimeSpan.FromMinutes(2)));
    }

    [Fact]
    public async Task A_setting_under_its_old_name_stops_the_start() => Assert.Equal(
        SettingException.ExitCode, await new Service(_ => Assert.Fail("It has started."), _ => { }).RunAsync(["--Mesh:Swarm:MostAgents=4"]));

    private sealed class Failing(IHostApplicationLifetime life, Exception fault) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            await Task.Delay(Timeout.Infinite, life.ApplicationStarted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw fault;
        }
    }

    private sealed class FailingAtTheStop(IHostApplicationLifetime life, Exception fault) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            await Task.Delay(Timeout.Infinite, life.ApplicationStarted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            life.StopApplication();
            await Task.Delay(Timeout.Infinite, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw fault;
        }
    }
}
