//! Runs the operator that the argument names.
mod autoscale;
mod firewall;
mod helpers;
mod hibernate;
mod quota;
mod volume;

use helpers::{control, retry};

#[tokio::main]
async fn main() -> kube::Result<()> {
    let name = std::env::args().nth(1);
    let mut config = kube::Config::infer()
        .await
        .map_err(kube::Error::InferConfig)?;
    // The client would retry a 429 before the firewall's error policy sees it.
    config.default_retry = name.as_deref() != Some("firewall");
    let client = kube::Client::try_from(config)?;
    match name.as_deref() {
        Some("autoscale") => autoscale::run(client).await,
        Some("firewall") => control(client, "Firewall", firewall::sync, firewall::on_error).await,
        Some("hibernate") => control(client, "Hibernation", hibernate::sync, retry).await,
        Some("quota") => control(client, "Reservation", quota::sync, retry).await,
        Some("volume") => control(client, "Workspace", volume::sync, retry).await,
        _ => panic!("usage: operators NAME"),
    }
    Ok(())
}
