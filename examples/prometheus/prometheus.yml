scrape_configs:
  - job_name: orders
    scheme: http # https for a service on another machine
    oauth2:
      token_url: http://127.0.0.1:9200/oauth2/token?audience=orders # the access tokens work only there
      client_id: apps/prometheus
      client_secret_file: prometheus.token # read again for every scrape
    static_configs:
      - targets: ["127.0.0.1:8085"]
