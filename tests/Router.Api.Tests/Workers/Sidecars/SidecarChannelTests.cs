using Mesh.Store.Settings;
using Mesh.Testing.Sidecars;

namespace Router.Api.Tests.Workers.Sidecars;

public sealed class ActorChannelOnTheEmbeddedSidecarTests(ActorChannelOnTheEmbeddedSidecarTests.Fixture fixture)
    : ExpertChannelContract(fixture), IClassFixture<ActorChannelOnTheEmbeddedSidecarTests.Fixture>
{
    public sealed class Fixture() : SidecarFixture(new EmbeddedProcesses(), TransportKind.Actor, null);
}

public sealed class DirectChannelOnTheEmbeddedSidecarTests(DirectChannelOnTheEmbeddedSidecarTests.Fixture fixture)
    : ExpertChannelContract(fixture), IClassFixture<DirectChannelOnTheEmbeddedSidecarTests.Fixture>
{
    public sealed class Fixture() : SidecarFixture(new EmbeddedProcesses(), TransportKind.Direct, null);
}

public sealed class ActorChannelOnDaprdTests(ActorChannelOnDaprdTests.Fixture fixture)
    : ExpertChannelContract(fixture), IClassFixture<ActorChannelOnDaprdTests.Fixture>
{
    public sealed class Fixture() : SidecarFixture(DaprPrograms.Missing is null ? new DaprdProcesses() : null, TransportKind.Actor, DaprPrograms.Missing);
}

public sealed class DirectChannelOnDaprdTests(DirectChannelOnDaprdTests.Fixture fixture)
    : ExpertChannelContract(fixture), IClassFixture<DirectChannelOnDaprdTests.Fixture>
{
    public sealed class Fixture() : SidecarFixture(DaprPrograms.Missing is null ? new DaprdProcesses() : null, TransportKind.Direct, DaprPrograms.Missing);
}
