using Governance.Workflows.Hosting;
using Governance.Workflows.Notifications.Receivers;
using Mesh.Contracts.Settings;

namespace Governance.Workflows.Tests.Notifications;

public sealed class ReceiverSettingsTests
{
    private const string Public = "PublicUrl=https://mesh.example.org";

    [Theory]
    [InlineData("Slack=hooks.example.org/HIDDEN", "Mesh__Notify__Slack must be http or https URLs")]
    [InlineData("Teams=file:///HIDDEN", "Mesh__Notify__Teams must be")]
    [InlineData("Ntfy=https://HIDDEN.example.org", "must end with the topic")]
    [InlineData("Webhook=https://example.org/HIDDEN", "Mesh__Notify__WebhookSecret must be whsec_")]
    [InlineData("WebhookSecret=whsec_HIDDEN00", "24 to 64 bytes")]
    [InlineData("Binding=https://example.org/HIDDEN", "names of Dapr components")]
    [InlineData("Slak=https://example.org/HIDDEN", "There is no setting Mesh__Notify__Slak.")]
    [InlineData("Slack:0=https://example.org/HIDDEN", "There is no setting Mesh__Notify__Slack__0.")]
    [InlineData("PublicUrl=", "Mesh__Notify__PublicUrl must be")]
    [InlineData("PublicUrl=https://example.org/#key=HIDDEN", "Mesh__Notify__PublicUrl must be")]
    public void A_wrong_setting_is_named_without_its_value(string setting, string words)
    {
        var fault = Assert.Throws<SettingException>(() => new ReceiverSettings(NotifyLab.Settings(Public, "Ntfy=https://example.org/topic", setting)));
        Assert.Contains(words, fault.Message);
        Assert.DoesNotContain("HIDDEN", fault.Message, StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public void Receivers_are_numbered_and_empty_settings_name_none()
    {
        Assert.Equal(["slack", "slack-2", "binding mail"], Names(Public, "Slack=https://example.org/a;https://example.org/b https://example.org/a", "Binding=mail"));
        Assert.Empty(Names("Slack=", "Webhook=", "WebhookSecret=", "PublicUrl="));

        static IEnumerable<string> Names(params string[] settings) =>
            new ReceiverSettings(NotifyLab.Settings(settings)).Create(() => null!, TimeProvider.System).Select(receiver => receiver.Name);
    }

    [Fact]
    public void Mesh_serve_refuses_a_binding() => Assert.Contains(
        BindingReceiver.NoBindings, Assert.Throws<SettingException>(() => GovernanceProgram.CheckReceivers(NotifyLab.Settings(Public, "Binding=mail"))).Message);
}
