using System.Net;
using System.Net.Sockets;
using System.Text;
using Dapr.Client;
using Governance.Workflows.Notifications.Receivers;
using Mesh.Testing;
using Mesh.Testing.Sidecars;
using Microsoft.Extensions.DependencyInjection;
using MimeKit;

namespace Governance.Workflows.Tests.Notifications;

[Trait("Suite", "Full")]
public sealed class BindingTests
{
    [SkippableFact]
    public async Task Daprd_mails_a_reason_as_text()
    {
        Skip.If(DaprPrograms.Missing is not null, DaprPrograms.Missing);
        using var smtp = new TcpListener(IPAddress.Loopback, 0);
        smtp.Start();
        using var components = new TemporaryFolder();
        File.WriteAllText(Path.Combine(components.Path, "mail.yaml"), $$"""
            apiVersion: dapr.io/v1alpha1
            kind: Component
            metadata: { name: mail }
            spec:
              type: bindings.smtp
              version: v1
              metadata:
                - { name: host, value: 127.0.0.1 }
                - { name: port, value: "{{((IPEndPoint)smtp.LocalEndpoint).Port}}" }
                - { name: emailFrom, value: mesh@example.org }
                - { name: emailTo, value: approvers@example.org }
            scopes: [governance]
            """);
        await using var sidecar = new DaprdProcesses(components: components.Path);
        await using var app = await Mesh.Testing.Governance.Inbox.StartAsync();
        app.AnswerWith(_ => 404);
        await sidecar.StartAsync("governance", new Uri(app.Url).Port);
        await using var services = ServicesOf(sidecar);
        await using var lab = new NotifyLab { Services = services };
        await lab.StartAsync("Binding=mail");
        var hash = await lab.ProposeAsync(reason: $"{FormTests.Reason}\nBcc: eve@example.org");

        using var mail = await ReceiveAsync(smtp).WaitAsync(TimeSpan.FromMinutes(2));
        Assert.Equal(($"[lab] Proposal {hash[..12]} (set_voters) waits for votes", "approvers@example.org", 0), (mail.Subject, $"{mail.To}", mail.Bcc.Count));
        Assert.Contains($"{FormTests.Line} Bcc: eve@example.org", WebUtility.HtmlDecode(mail.HtmlBody));
        Assert.Contains("&lt;b&gt;&amp;amp;&lt;/b&gt;", mail.HtmlBody);
        Assert.Contains($"<a href=\"{NotifyLab.PublicUrl}/#governance/{hash}\">", mail.HtmlBody);
        await lab.SettledAsync();

        smtp.Stop();
        await lab.StartAsync("Binding=mail missing");
        var results = (await lab.Notifier.TestAsync(default)).Receivers;
        Assert.Contains("connection refused", results[0].Cause);
        Assert.Contains("couldn't find output binding missing", results[1].Cause);
    }

    [Fact]
    public async Task The_embedded_sidecar_is_said_to_have_no_bindings()
    {
        await using var sidecar = new EmbeddedProcesses();
        await sidecar.StartAsync("governance", Ports.Free(1)[0]);
        await using var services = ServicesOf(sidecar);
        await using var lab = new NotifyLab { Services = services };
        await lab.StartAsync("Binding=mail");
        Assert.Equal(BindingReceiver.NoBindings, Assert.Single((await lab.Notifier.TestAsync(default)).Receivers).Cause);
    }

    private static ServiceProvider ServicesOf(SidecarProcesses sidecar) =>
        new ServiceCollection().AddSingleton(_ => new DaprClientBuilder().UseGrpcEndpoint($"http://127.0.0.1:{sidecar.GrpcPort}").Build()).BuildServiceProvider();

    /// <summary>As much of SMTP as one mail needs.</summary>
    private static async Task<MimeMessage> ReceiveAsync(TcpListener smtp)
    {
        using var client = await smtp.AcceptTcpClientAsync();
        using var reader = new StreamReader(client.GetStream());
        await using var writer = new StreamWriter(client.GetStream()) { AutoFlush = true, NewLine = "\r\n" };
        var mail = new StringBuilder();
        await writer.WriteLineAsync("220 test");
        while (await reader.ReadLineAsync() is { } command and not "QUIT")
        {
            if (command == "DATA")
            {
                await writer.WriteLineAsync("354 go on");
                while (await reader.ReadLineAsync() is { } line and not ".")
                    mail.Append(line.StartsWith('.') ? line[1..] : line).Append("\r\n");
            }
            await writer.WriteLineAsync("250 ok");
        }
        await writer.WriteLineAsync("221 bye");
        return await MimeMessage.LoadAsync(new MemoryStream(Encoding.UTF8.GetBytes($"{mail}")));
    }
}
